/**
 * Tests that code which reads a name's cells over several turns receives only that name's cells.
 * The log reuses the rows of dropped cells and names in the meantime.
 */
import test from 'tape'
import { entriesOf } from '../../../../lib/protocol/persistence/entries.js'
import type { Host } from '../../../sim/host.js'
import type { Message } from '../../../sim/link.js'
import { met, one, type Probe, type World } from '../../../sim/world.js'

const brief = { batchBytes: 1, graceMs: 100, skewMsMax: 10 }

/** A counter that ends soon, with a cell of a peer and a cell of our own. */
function lease(world: World, b: Host, { session }: Probe): void {
  session.receive({ a: {}, y: true }, world.now)
  session.receive([one(1, 'lease', [1, 0], { e: [b.now + 20] })], world.now)
  b.increment('lease', 1, b.now + 10)
}

/** The counter ends, and others are written in the rows of its cells and of its name. */
function replace(world: World, b: Host): void {
  world.run(1_000)
  for (const name of ['x', 'y', 'z']) b.increment(name, 500, b.now + 60_000)
  world.run(1)
}

test('sends only the cells of a name when the name is resent over several frames', (t) => {
  const { world, b, probe } = met(brief)
  const { session } = probe
  lease(world, b, probe)
  probe.hear()
  const name = b.find('counter', 'lease')
  if (name === undefined) return t.fail('b has the counter')
  session.sender.backlog.resendName(name)
  t.deepEqual((session.pull(world.now) as unknown as Message[]).map(({ n, c }) => [n, c]), [[['lease'], [1]]], 'the first cell')
  replace(world, b)
  t.deepEqual(probe.hear().filter(({ n }) => (n as string[] | undefined)?.includes('lease')), [], 'the second cell is gone')
  t.end()
})

test('writes only cells that were held when a journal is rewritten over several turns', (t) => {
  const { world, b, probe } = met(brief)
  lease(world, b, probe)
  const all = (entries: Iterable<readonly string[]>): string[] => Array.from(entries, (entry) => entry.join(' '))
  const before = all(entriesOf(b.replica))
  const reading = entriesOf(b.replica)
  for (const _ of [1, 2]) reading.next()
  replace(world, b)
  const held = [...before, ...all(entriesOf(b.replica))]
  t.deepEqual(all(reading).filter((entry) => !held.includes(entry)), [])
  t.end()
})
