/**
 * Tests that a running author takes no change as its own that it did not write.
 */
import test from 'tape'
import { Network } from '../../../../addons/entries/sim.js'
import { replicaOf } from '../../../../addons/sim/checks/check.js'
import { plant, replace, type Patch } from '../../../sim/plant.js'

type Story = {
  /** Whether the author counts again, so that the seq of the garbled change is superseded. */
  countsAgain?: boolean
  /** When the author restarts from its journal: before or after it counts. */
  restarts?: 'before' | 'after'
}

/** An author counts 7, and a peer stores that change under a garbled name. Returns each host's total. */
function totalsAfterGarbling({ countsAgain = false, restarts }: Story): number[] {
  const network = new Network({ links: { latencyMs: 5, redialMs: 20 }, hosts: { limits: { pingMs: 300 } } })
  const [author, reader] = [network.add('author', { journal: { writeMs: 1 } }), network.add('reader')]
  const restart = (when: Story['restarts']): void => {
    network.run(100)
    if (restarts === when) network.restart('author')
  }
  author.store.counter('other').increment(0)
  network.link('author', 'reader')
  restart('before')
  network.run(500)
  const replica = replicaOf(reader.store)
  const learn = replica.learn.bind(replica)
  replica.learn = (change) => {
    replica.learn = learn
    return learn({ ...change, text: 'gr\ufffd\ufffdße', textHash: undefined })
  }
  author.store.counter('größe').increment(7)
  restart('after')
  if (countsAgain) author.store.counter('größe').increment(1)
  network.run(20_000)
  return [author, reader].map(({ store }) => store.names().reduce((sum, { name }) => sum + store.counter(name).value, 0))
}

test('counts once when a peer sends a change of the author back under a garbled name', (t) => {
  t.deepEqual(totalsAfterGarbling({}), [7, 7])
  t.deepEqual(totalsAfterGarbling({ countsAgain: true }), [8, 8], 'the seq is superseded')
  t.deepEqual(totalsAfterGarbling({ restarts: 'before', countsAgain: true }), [8, 8], 'the life is resumed')
  t.deepEqual(totalsAfterGarbling({ restarts: 'after' }), [7, 7], 'the change is from an earlier start')
  t.end()
})

test('keeps the newer count when peers bring a dropped cell back, and the author restarts between them', (t) => {
  const limits = { pingMs: 300, graceMs: 1_000, skewMsMax: 500 }
  const network = new Network({ links: { latencyMs: 5, redialMs: 20 }, hosts: { limits } })
  const author = network.add('author', { journal: { writeMs: 1 } })
  const expire = network.clock.date() + 5_000
  const links = ([['older', 1], ['newer', 5]] as const).map(([name, amount]) => {
    const { store } = network.add(name)
    const link = network.link('author', name)
    author.store.counter('calls').increment(amount, { expire })
    network.run(500)
    link.cut()
    store.counter('calls').extend(expire + 1_000_000)
    return link
  })
  network.run(20_000)
  const values = [author.store.counter('calls').value]
  for (const link of links) {
    network.restart('author')
    link.heal()
    network.run(20_000)
    values.push(author.store.counter('calls').value)
  }
  t.deepEqual(values, [0, 1, 6])
  t.deepEqual(network.hosts.map(({ store }) => store.counter('calls').value), [6, 6, 6])
  t.end()
})

test('finds the planted bugs of the rule for own changes', (t) => {
  const bugs: [string, Patch, Story][] = [
    ['any cell may have been dropped', replace('whether an own cell may have been dropped', () => () => true), {
      countsAgain: true
    }],
    ['a seq may be live in two cells', replace('which change is live at a seq', () => () => undefined), { restarts: 'after' }],
    ['a resumed life may have lost any change', replace('whether a change belongs to a start of this host', () => () => false), {
      restarts: 'before'
    }]
  ]
  for (const [name, patch, story] of bugs) {
    const undo = plant([patch])
    try {
      t.ok(totalsAfterGarbling(story).every((total) => total >= 14), name)
    } finally {
      undo()
    }
  }
  t.end()
})
