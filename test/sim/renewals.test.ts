/**
 * Plays random histories with renewals, which must also find each planted bug.
 */
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { journals } from '../../lib/host/core/parts.js'
import { exportVersionOf } from '../../lib/host/store/export.js'
import { lifeKey } from '../../lib/protocol/persistence/entries.js'
import { splitGeneration, withGeneration } from '../../lib/protocol/wire/generation.js'
import { slow } from '../support/slow.js'
import { plant, replace, type Patch } from './plant.js'
import { renewalHistory } from './renewals.js'
import { seedsOf, testOnce, toldOf } from './seeds.js'

test('keeps all values and lets nothing old in when a network is renewed', slow, async (t) => {
  const [seeds, faults] = [seedsOf(Number(process.env['HISTORIES'] ?? 20)), [] as string[]]
  for (const seed of seeds) faults.push(...(await renewalHistory(seed)).map((fault) => `seed ${seed}: ${fault}`))
  t.deepEqual(faults.slice(0, 10), [], toldOf(seeds))
})

/** Makes every journal seem to be of its host's generation. */
const anyJournal: Patch = () => {
  const { begin } = journals
  journals.begin = (replica, journal, ...rest) => {
    const load = journal.load.bind(journal)
    journal.load = (each) => load((key, value) => {
      if (key !== lifeKey || value === null) return each(key, value)
      const [owner, ...items] = JSON.parse(value) as [string]
      each(key, JSON.stringify([withGeneration(splitGeneration(owner)[0], replica.generation), ...items]))
    })
    return begin(replica, journal, ...rest)
  }
  return () => void (journals.begin = begin)
}

/** Each bug, and the fault that shows it. */
const mutations: Record<string, [Patch, RegExp]> = {
  'the hello has no generation': [
    replace('how a hello is handled', (real) =>
      function(hello) {
        const { generation } = this['session'].replica
        const features = new Set([...hello.features, 'renewed'])
        real.call(
          this,
          generation === null ? { ...hello, net: null } : { ...hello, net: withGeneration('', generation), features }
        )
      }),
    /after a visit/
  ],
  'the journal has no generation': [anyJournal, /after a visit/],
  'the export has no generation': [
    replace("how an export's header is checked", (real) =>
      function(header) {
        const { generation } = this['replica']
        real.call(this, { ...header, version: exportVersionOf(generation, false), generation })
      }),
    /after a visit/
  ],
  'the generation is chosen, and so is the same in two runs': [
    replace('how a generation is drawn', () => () => 'g00000000000000fb'),
    /after a visit/
  ],
  'a renewed counter ignores its quotes': [
    replace('which cells a renewed counter has', (real) =>
      function(kind, name) {
        return real.call(
          this,
          kind,
          Object.create(name, { markers: { value: undefined }, cells: { value: () => name.cells() } }) as typeof name
        )
      }),
    /lacks counter/
  ],
  'a running network is renewed': [
    replace('how an old journal is opened', (real) =>
      function(onEntry) {
        const folder = `${this.folder}-unlocked`
        cpSync(this.folder, folder, { recursive: true })
        rmSync(join(folder, 'lock'), { force: true })
        Object.assign(this, { checkStopped() {} })
        return real.call(Object.create(this, { folder: { value: folder } }) as typeof this, onEntry)
      }),
    /running host/
  ]
}

for (const [name, [patch, fault]] of Object.entries(mutations)) {
  testOnce(`finds the planted bug: ${name}`, slow, async (t) => {
    t.teardown(plant([patch]))
    let seed = 1
    while (seed <= 20 && !(await renewalHistory(seed)).some((found) => fault.test(found))) seed += 1
    t.ok(seed <= 20, `found by seed ${seed}`)
  })
}
