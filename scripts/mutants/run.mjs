/**
 * Plants a sample of Stryker's mutants in an area of areas.mjs, and prints which of them its quick
 * tests miss.
 *
 *     npm run mutants -- records                             100 mutants
 *     npm run mutants -- records --count 300 --seed 2        another sample
 *     npm run mutants -- records --at sorted-keys.ts:39            those of a line or a file, or one as it was printed
 *     npm run mutants -- records --tests test/addons/records/views  with other test files
 *     npm run mutants -- records --seconds 3                 only each mutant's fastest tests, so more survive
 *
 * `--at` and `--tests` may be repeated. Strings are not mutated, since most are messages.
 *
 * Stryker's instrumenter puts all mutants into a copy of the code, behind switches. Its runner for
 * TAP plays whole files, and cannot sample. Here a mutant meets only the tests that reach it.
 */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { chmodSync, cpSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { Instrumenter } from '@stryker-mutator/instrumenter'
import { compile, remove } from '../../test/runner/compiled.mjs'
import { root, testFiles } from '../../test/runner/plan.mjs'
import { areas } from './areas.mjs'
import { Player } from './player.mjs'

const { values: options, positionals: [name] } = parseArgs({
  allowPositionals: true,
  options: {
    count: { type: 'string', default: '100' },
    seed: { type: 'string', default: '1' },
    seconds: { type: 'string', default: 'Infinity' },
    at: { type: 'string', multiple: true },
    tests: { type: 'string', multiple: true }
  }
})
if (!Object.hasOwn(areas, name)) throw new Error(`name one of these areas: ${Object.keys(areas).join(', ')}.`)
const area = areas[name]
const within = (paths) => (file) => paths.some((path) => file.startsWith(path))

const copy = mkdtempSync(join(tmpdir(), 'pg-'))
process.on('exit', () => remove(copy))
// Some tests act as other users.
chmodSync(copy, 0o755)
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1))

/** Copies the repository, with all mutants of the area in place, and returns the mutants. */
async function instrument() {
  const listed = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard'], { cwd: root, encoding: 'utf8' })
  const paths = listed.trim().split('\n')
  for (const path of paths) cpSync(join(root, path), join(copy, path))
  cpSync(join(import.meta.dirname, 'tape.cjs'), join(copy, 'test/runner/tape.cjs'))
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'), 'junction')
  const sources = new Map(paths.filter(within(area.sources)).map((path) => [path, readFileSync(join(root, path), 'utf8')]))
  const logger = { debug() {}, info() {}, warn: console.warn, isDebugEnabled: () => false }
  const { files, mutants } = await new Instrumenter(logger).instrument(
    [...sources].map(([name, content]) => ({ name, content, mutate: true })),
    { plugins: null, excludedMutations: ['StringLiteral'], ignorers: [] }
  )
  for (const file of files) writeFileSync(join(copy, file.name), file.content)
  return mutants.filter(({ status }) => status !== 'Ignored').map((mutant) => described(mutant, sources.get(mutant.fileName)))
}

/** The rank depends on the text of the mutant's line, so a sample stays much the same when other lines change. */
function described({ id, fileName, location: { start, end }, replacement }, source) {
  const lines = source.split('\n')
  const line = lines[start.line]
  const original = start.line === end.line ? line.slice(start.column, end.column) : `${line.slice(start.column)} …`
  const change = `${original}  =>  ${replacement.replace(/\s+/g, ' ')}`
  const rank = createHash('sha256').update([options.seed, fileName, line, start.column, change].join()).digest('hex')
  return { id, fileName, title: `${fileName}:${start.line + 1}  ${change}`, rank }
}

function sample(mutants) {
  if (options.at === undefined) return mutants.toSorted((a, b) => a.rank < b.rank ? -1 : 1).slice(0, Number(options.count))
  return mutants.filter(({ fileName, title }) => options.at.some((at) => fileName.endsWith(at) || `${title} `.includes(`${at} `)))
}

/** Plays each quick test without a mutant. Returns the tests, the fastest first, with the mutants that each reaches. */
async function survey(player, files) {
  const tests = []
  for (const file of files) {
    for (let index = 0;; index += 1) {
      const answer = await player.play({ file, index }, 120_000)
      if (answer === null) break
      if (answer.outcome !== 'passed') throw new Error(`${file} fails without a mutant: ${answer.name ?? answer.outcome}`)
      tests.push({ ...answer, file, index })
    }
  }
  return tests.sort((a, b) => a.cpuMs - b.cpuMs)
}

/** Plays the tests that reach a mutant, up to the first failure. */
async function verdictOf(player, id, tests, isAlone) {
  let spentMs = 0
  for (const { file, index, ms, cpuMs, hits } of tests) {
    if (spentMs > options.seconds * 1_000) return 'survived the fastest'
    spentMs += cpuMs
    const timeoutMs = 10_000 + 5 * ms
    const { outcome } = await player.play({ file, index, mutant: id, hitLimit: 10_000 + 100 * hits[id] }, timeoutMs)
    if (outcome === 'passed') continue
    if (isAlone) player.stop()
    // The test may have failed for another reason, or have left the process broken.
    if ((await player.play({ file, index }, timeoutMs)).outcome === 'passed') return outcome
    player.stop()
    return 'unclear'
  }
  return tests.length === 0 ? 'not reached' : 'survived'
}

/** A mutant that runs when its module loads needs a process of its own. So does a second try. */
async function judge(player, { id }, all) {
  const tests = all.filter(({ hits }) => id in hits)
  const isAtLoad = tests.some(({ atLoad }) => id in atLoad)
  const verdict = isAtLoad ? 'unclear' : await verdictOf(player, id, tests, false)
  if (verdict !== 'unclear') return verdict
  player.stop()
  const alone = await verdictOf(player, id, tests, true)
  player.stop()
  return alone
}

const mutants = await instrument()
const chosen = sample(mutants)
if (chosen.length === 0) throw new Error('no mutant was chosen: check --at and --count.')
console.log(`${name}: ${chosen.length} of ${mutants.length} mutants, seed ${options.seed}`)

const files = testFiles().filter(within(options.tests ?? area.tests))
const player = new Player(copy, await compile(copy, copy, files))
const tests = await survey(player, files)
console.log(`${tests.length} tests pass without a mutant`)

const counts = {}
for (const mutant of chosen) {
  const verdict = await judge(player, mutant, tests)
  counts[verdict] = (counts[verdict] ?? 0) + 1
  console.log(`${verdict.padEnd(20)} ${mutant.title}`)
}
player.stop()
console.log(counts)
