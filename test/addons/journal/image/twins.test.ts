/**
 * Holds that a start from an image leaves the same state as a start without it, in every field.
 *
 * If a field that you have added differs here, `addons/journal/image/load.ts` must restore it.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { buildSync } from 'esbuild'
import test from 'tape'
import { seedsOf, toldOf } from '../../../sim/seeds.js'
import { scratchFolder } from '../../../support/scratch.js'
import { slow } from '../../../support/slow.js'
import type * as Twins from './twins.js'

let bundle: string | undefined

/** Loads twins.ts with each `#field` renamed to `$field`, and with a bug if one is given. */
function loadTwins([right, wrong]: readonly [RegExp, string] = [/^/, '']): Promise<typeof Twins> {
  const entryPoints = [fileURLToPath(new URL('twins.ts', import.meta.url))]
  bundle ??= buildSync({ entryPoints, bundle: true, format: 'esm', platform: 'node', write: false }).outputFiles[0]?.text ?? ''
  if (!right.test(bundle)) throw new Error(`the code no longer has ${right.source}`)
  const opened = bundle.replace(right, wrong)
    .replace(/#(\w+) in /g, "'$$$1' in ")
    .replace(/(?<=\.|^\s+(?:static |async |get |set )*\*?)#(?=[a-zA-Z])/gm, '$')
  const file = join(scratchFolder(), 'twins.mjs')
  writeFileSync(file, opened)
  return import(pathToFileURL(file).href) as Promise<typeof Twins>
}

test('a start from an image leaves every field as a start without it does', slow, async (t) => {
  const { playTwins } = await loadTwins()
  const seeds = seedsOf(24, 3)
  const compared = new Set<string>()
  for (const seed of seeds) {
    const { faults, fields } = await playTwins(seed)
    t.deepEqual(faults, [], `seed ${seed} of ${toldOf(seeds)}`)
    for (const field of fields) compared.add(field)
  }
  t.ok(compared.has('Quota.unknownBytes') && compared.has('MemoryFootprints.removals'), 'private fields are compared')
  t.ok([...compared].some((field) => field.includes('.$')), 'also those with #')
})

const [unsigned, signed, alone] = [2, 1, 6]

/** Each bug replaces a piece of the bundled code, and has the seed of a history that finds it. */
const bugs: [name: string, seed: number, right: RegExp, wrong: string][] = [
  ['put gains a step that the image lacks', unsigned, /this\.signing\?\.put\(\w+\);/, '$& this.puts = (this.puts ?? 0) + 1;'],
  ['mentions are not counted', unsigned, /\.mentions\.replace\(void 0,/, '.mentions.has('],
  ['names of servers go unnoticed', unsigned, /\.hasServerName = hasServerName/, '.hasServerName = false'],
  ['the state copy shares its columns', unsigned, /isColumn \?/, 'false ?'],
  ['an ended expiry counts as implied', unsigned, /&& !isEnded &&/, '&&'],
  ['a due scrub is forgotten', 4, /\.\.\.writer\w*\.scrubber\.entries,/, ''],
  ['earlier contents are left out', alone, /=> \[\.\.\.\w+\.everyEarlier\(\)\]/, '=> []'],
  ['removals count as ordinary cells', signed, /seals === null \|\| !isRemoval\(/, 'seals === null || Boolean('],
  ['cells lose their place in a seal', signed, /\.places\.push\(seals\w*\.places\[row\]\)/, '.places.push(0)'],
  ['the state copy reads the bodies of the running host', 21, /\.frozen\.shareWith\(\w+\)/, '.frozen'],
  ['no name is tidied', signed, /new Set\(\[\.\.\.this\.#shrunk, \.\.\.changed\w*\]\)/, '[]'],
  ['a list keeps the rows of the tail out', unsigned, /\.unsorted, \.\.\.this\.#changedNames\(\)/, '.unsorted'],
  ['a list keeps the keys of hidden rows', signed, /hidden\w*\.size === 0 \|\| !/, 'true || !'],
  ['a list keeps the keys of rows in the future', 7, /naming\w*\.isOutdated\(last\w*\.keys/, 'false && $&']
]

for (const [name, seed, right, wrong] of bugs) {
  test(`twins differ when ${name}`, slow, async (t) => {
    const { playTwins } = await loadTwins([right, wrong])
    const { faults } = await playTwins(seed, 2)
    t.ok(faults.length > 0, faults[0])
  })
}
