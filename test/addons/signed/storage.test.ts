/**
 * Tests that journals, exports and imports keep the seals, and signed nodes on real sockets.
 */
import test from 'tape'
import { setImmediate } from 'node:timers/promises'
import { WebSocket } from 'ws'
import { createClient } from '../../../addons/entries/client.js'
import type { Store } from '../../../index.js'
import { createNode, type GossipNode, type NodeOptions } from '../../../addons/entries/node.js'
import { followGraph, signed } from '../../../addons/entries/signed.js'
import { Chance } from '../../../addons/sim/chance.js'
import { Shelf } from '../../../addons/sim/journal.js'
import { Clock } from '../../support/clock.js'
import { listening, loopback } from '../../support/nodes.js'
import { codeOf } from '../../support/thrown.js'
import { ann, bob, carl, give, hostOf, Machine, meet, net, record, refusalsOf, seal, type Person } from './hosts.js'
import { scratchFolder } from '../../support/scratch.js'

async function nodeOf({ keys }: Person, options: Partial<Omit<NodeOptions, 'host'>> = {}, device?: string): Promise<GossipNode> {
  return createNode({ ...options, signed: await signed({ keys, follow: 'all', device }), net: options.net ?? net })
}

/** A start that has failed frees its journal a moment later. */
async function unlocked(start: () => Promise<GossipNode>): Promise<GossipNode> {
  return start().catch(async (error: unknown) => {
    if (codeOf(error) !== 'ERR_LOCKED') throw error
    await setImmediate()
    return unlocked(start)
  })
}

async function textOf(store: Store): Promise<string> {
  let text = ''
  await store.exportTo({ write: (chunk, done) => done(void (text += chunk)), end: (done) => done() })
  return text
}

test('opens a file with a list again after a follow graph and one start that follows all', async (t) => {
  const journal = scratchFolder()
  const counts = []
  for (const follow of [followGraph(), 'all' as const, []]) {
    const node = createNode({ journal, net, signed: await signed({ keys: carl.keys, follow }) })
    counts.push(node.store.counter('starts').increment().value)
    await node.close()
  }
  t.deepEqual(counts, [1, 2, 3])
})

test('serves a newcomer from its file when the author is gone', async (t) => {
  const journal = scratchFolder()
  const first = await nodeOf(carl, { journal, listen: loopback })
  await listening(first)
  const a = await nodeOf(ann, { connect: first.info() ?? '' })
  for (let i = 0; i < 100; i += 1) a.store.register(`${ann.id}/post/${i}`).write(i)
  first.store.counter('own').increment()
  await a.store.settled({ peers: 1 })
  await first.store.compact()
  a.store.set('later').add('x')
  await a.store.settled({ peers: 1 })
  await Promise.all([a.close(), first.close()])
  const pub = await nodeOf(carl, { journal, listen: loopback })
  t.equal(pub.host, first.host, "the device is the journal's")
  await listening(pub)
  const b = await nodeOf(bob, { connect: pub.info() ?? '' })
  await b.ready()
  t.deepEqual([b.store.names().length, b.store.statistics().refused], [102, 0])
  await Promise.all([b.close(), pub.close()])
})

test('throws ERR_JOURNAL and changes nothing when keys, net or device do not fit the journal', async (t) => {
  const [journal, plain] = [scratchFolder(), scratchFolder()]
  const nodes = [await nodeOf(ann, { journal }, 'one'), createNode({ host: `${ann.id}/one`, journal: plain })]
  for (const node of nodes) node.store.counter('n').increment()
  await Promise.all(nodes.map((node) => node.close()))
  const starts = [
    () => nodeOf(bob, { journal }),
    () => nodeOf(ann, { journal, net: 'another' }),
    () => nodeOf(ann, { journal }, 'two'),
    () => nodeOf(ann, { journal: plain }, 'one'),
    async () => createNode({ host: `${ann.id}/one`, journal })
  ]
  for (const start of starts) t.equal(await unlocked(start).catch(codeOf), 'ERR_JOURNAL')
  const again = await unlocked(() => nodeOf(ann, { journal }))
  t.equal(again.store.counter('n').value, 1)
  await again.close()
})

test('gets a cell back at once when the journal has lost its seal', (t) => {
  const clock = new Clock()
  const [a, pub] = [hostOf(clock, ann), new Machine(clock, bob)]
  a.counter('n').increment()
  a.register('r').write(1)
  meet(clock, a, pub.host)
  t.equal(pub.restart(() => pub.shelf.lose((key) => key === 'z1')).statistics().cells, 1)
  meet(clock, a, pub.host)
  t.equal(pub.host.statistics().cells, 2)
  t.end()
})

test('removes cells and seals from the journal when it blocks or prunes, and not at a start without a follow', (t) => {
  const clock = new Clock()
  const pub = new Machine(clock, bob)
  for (const author of [ann, carl].map((one) => hostOf(clock, one))) {
    author.counter('n').increment()
    give(clock, pub.host, record(clock, author))
  }
  const letters = (): string =>
    [...pub.backup().keys()].map((key) => key.charAt(0)).filter((letter) => 'cz'.includes(letter)).sort().join('')
  t.equal(letters(), 'cczz')
  pub.host.me.block(ann.id)
  t.equal(letters(), 'cz')
  pub.options = { follow: [] }
  pub.restart()
  t.equal(letters(), 'cz')
  pub.host.me.prune()
  t.equal(letters(), '')
  t.end()
})

test("keeps the seal of a stranger's clear when a restored host blocks and follows before its fork", (t) => {
  const clock = new Clock()
  const [machine, b, witness] = [new Machine(clock, ann), hostOf(clock, bob), hostOf(clock, carl, { follow: [ann] })]
  for (const element of ['x', 'y']) b.set('s').add(element)
  b.set('s').clear()
  machine.host.counter('n').increment()
  meet(clock, machine.host, b)
  const backup = machine.backup()
  machine.host.counter('n').increment()
  meet(clock, machine.host, witness)
  const host = machine.restore(backup)
  host.counter('n').increment()
  host.me.block(bob.id)
  host.me.follow(bob.id)
  for (const peer of [witness, b]) meet(clock, host, peer)
  const newcomer = hostOf(clock, carl)
  const refused = refusalsOf(newcomer)
  meet(clock, host, newcomer)
  t.deepEqual([refused, newcomer.counter('n').value, newcomer.me.usage().has(bob.id)], [{}, 3, true])
  t.end()
})

test('imports only genuine lines of identities that it follows', async (t) => {
  const clock = new Clock()
  const [a, c] = [hostOf(clock, ann), hostOf(clock, carl)]
  for (const name of 'xyz') a.counter(name).increment(7)
  a.set('s').add('e')
  c.counter('x').increment()
  meet(clock, a, c)
  const text = await textOf(c)
  const b = hostOf(clock, bob, { follow: [ann] })
  const altered = text.replace('"name":"y","body":7', '"name":"y","body":8').replace(/("name":"z","body":7),"z":.*/, '$1}')
  const { kept, refused } = await b.importFrom(altered, { onRefused() {} })
  t.deepEqual([kept, refused, b.counter('x').value], [2, { unfollowed: 1, signature: 2 }, 7])
  t.equal((await b.importFrom(text)).kept, 2)
  const late = hostOf(clock, carl)
  const lateRefused = refusalsOf(late)
  meet(clock, b, late)
  t.deepEqual([late.statistics().cells, lateRefused], [4, {}])
  t.match(await hostOf(clock, bob, { net: 'another' }).importFrom(text).then(String, String), /ERR_IMPORT.* 5 as "signature"/)
})

test('signs the write of a client only when authorize gives the right write', async (t) => {
  const values: unknown[] = []
  for (const authorize of [undefined, () => ({ read: () => true }), () => ({ write: true })]) {
    const node = await nodeOf(ann, { listen: 'ws://127.0.0.1:0', ...authorize && { authorize } })
    await listening(node)
    const client = createClient({ connect: node.info() ?? '', WebSocket })
    client.on('error', () => {})
    client.counter('n').increment()
    await client.settled().catch(() => {})
    values.push(node.store.counter('n').value)
    await client.close()
    await node.close()
  }
  t.deepEqual(values, [0, 0, 1])
})

test('counts seals as entries of its journal, which would otherwise compact itself at every start', (t) => {
  const clock = new Clock()
  const journal = new Shelf(new Chance(1)).open(clock)
  const author = `${ann.id}/one~1`
  const posts = Array.from({ length: 50 }, (_, i) => seal(ann, author, 'counter', [{ seq: i + 1, name: `n${i}`, body: 1 }]))
  give(clock, hostOf(clock, bob, { journal }), posts)
  const entries = [...journal.source?.entries() ?? []].length
  t.ok(entries > 100 && entries < 1.1 * (journal.source?.size ?? 0), `${entries} entries`)
  t.end()
})

const rivals: Record<string, [first: (store: Store) => unknown, second: (store: Store) => unknown]> = {
  'a written register': [(store) => store.register('x').write(1), (store) => store.register('x').write(2)],
  'a deleted register': [(store) => store.register('x').write(1), (store) => store.delete({ kind: 'register', name: 'x' })],
  'a removed element': [(store) => store.set('x').add('a'), (store) => store.set('x').delete('a')],
  'a cleared set': [(store) => store.set('x').add('a'), (store) => store.set('x').clear()]
}

for (const [what, [first, second]] of Object.entries(rivals)) {
  test(`drops the superseded cell of ${what} at a start, when a crash has left it`, (t) => {
    const clock = new Clock()
    const [phone, laptop] = [hostOf(clock, ann, { device: 'phone' }), hostOf(clock, ann, { device: 'laptop' })]
    const [other, pub] = [hostOf(clock, bob), new Machine(clock, carl)]
    for (const host of [phone, other]) {
      first(host)
      meet(clock, host, pub.host)
    }
    const before = pub.backup()
    meet(clock, phone, laptop)
    second(laptop)
    meet(clock, laptop, pub.host)
    const after = pub.backup()
    const { cells } = pub.host.statistics()
    t.ok([...before.keys()].some((key) => key.startsWith('c') && !after.has(key)), 'a cell was superseded')
    t.equal(pub.restore(new Map([...before, ...after])).statistics().cells, cells)
    t.end()
  })
}
