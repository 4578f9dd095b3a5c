/**
 * Shows whether a change made the store faster: measures the present sources beside an earlier commit.
 *
 *     npm run compare -- HEAD~1      a minute or two; HEAD unless told, for what is not committed yet
 *
 * They take turns of some milliseconds in one process, because a machine gets slower and faster from second to second. And there are many such processes, because V8
 * compiles each a little differently. A difference of three hundredths shows.
 */
import { execFileSync, fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { median } from './figures.js'
import type { End, Times } from './turns.js'

const processes = 15
const root = fileURLToPath(new URL('..', import.meta.url))

const [commit = 'HEAD'] = process.argv.slice(2)
const folder = mkdtempSync(join(tmpdir(), 'pull-gossip-compare-'))
try {
  execFileSync('tar', ['x', '-C', folder], { input: execFileSync('git', ['archive', commit], { cwd: root, maxBuffer: 1 << 30 }) })
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
  execFileSync(process.execPath, ['scripts/build.mjs'], { cwd: folder })
  const runs: { before: Times; now: Times }[] = []
  for (let i = 0; i < processes; i += 1) {
    const folders = i % 2 === 0 ? [folder, root] : [root, folder]
    const child = fork(fileURLToPath(new URL('turns.ts', import.meta.url)), folders)
    const [times] = (await Promise.race([once(child, 'message'), once(child, 'exit')])) as [[Times, Times] | number | null]
    if (!Array.isArray(times)) throw new Error('the two builds could not be measured: see above.')
    const [before, now] = i % 2 === 0 ? times : times.toReversed() as [Times, Times]
    runs.push({ before, now })
  }
  for (const names of ['new names', 'hot names'] as const)
    for (const end of ['writes', 'relays', 'reads'] as const) console.log(told(runs, names, end))
} finally {
  rmSync(folder, { recursive: true })
}

function told(runs: readonly { before: Times; now: Times }[], names: keyof Times, end: End): string {
  const [before, now] = [runs.map((run) => run.before[names][end]), runs.map((run) => run.now[names][end])]
  const ratios = now.map((us, i) => us / (before[i] ?? NaN)).sort((a, b) => a - b)
  const [low, high] = [ratios[processes >> 2] ?? NaN, ratios[(3 * processes) >> 2] ?? NaN]
  return `${names}, who ${end}: ${median(before).toFixed(2)} → ${median(now).toFixed(2)} µs a change, × ${
    median(ratios).toFixed(3)
  } (half of the runs ${low.toFixed(3)}–${high.toFixed(3)})`
}
