/**
 * Tests the plugin in an app with the real ssb-db2, ssb-friends, ssb-ebt and ssb-conn.
 */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { promisify } from 'node:util'
import test, { type Test } from 'tape'
import { gossip } from '../../../addons/entries/secret-stack.js'
import { identityOf, type SsbKeys } from '../../../addons/entries/signed.js'
import { until } from '../../support/nodes.js'
import { warningsIn } from '../../support/warnings.js'
import {
  app,
  bare,
  contact,
  createMessage,
  dial,
  folder,
  net,
  skip,
  ssb,
  started,
  statusAt,
  tell,
  type Opened
} from './support.js'

const following = { following: true }

/** A pub that holds a status of four people, who are offline. */
async function pubWithPeople(t: Test): Promise<{ pub: Opened; people: [SsbKeys, SsbKeys, SsbKeys, SsbKeys] }> {
  const pub = await bare(t)
  const people: [SsbKeys, SsbKeys, SsbKeys, SsbKeys] = [ssb.generate(), ssb.generate(), ssb.generate(), ssb.generate()]
  await Promise.all(people.map(async (keys) => {
    const peer = await bare(t, { keys })
    await dial(peer, pub)
    await tell(peer, 'here', pub)
    await peer.stop()
  }))
  return { pub, people }
}

/** For each person, 1 if the peer holds the status, else 0. */
function held(peer: Opened, people: SsbKeys[]): string {
  return people.map((one) => Number(statusAt(peer, one) !== undefined)).join('')
}

test('follows friends of friends, drops whom a blocked one brought in, and keeps the rest at a restart', { skip }, async (t) => {
  const { pub, people, people: [bob, carl, dave, eve] } = await pubWithPeople(t)
  const keys = ssb.generate()
  const ann = await app(t, keys)
  await dial(ann, pub)
  for (const [from, to] of [[carl, dave], [bob, carl], [keys, bob], [keys, eve]] as const) await contact(ann, to, following, from)
  await until('Ann had all within two hops', () => held(ann, people) === '1101')
  await contact(ann, bob, { blocking: true })
  await until('Bob and Carl were gone', () => held(ann, people) === '0001')
  await contact(ann, bob, following)
  await until('they were back', () => held(ann, people) === '1101')
  await ann.stop()
  t.equal(held(await app(t, keys), people), '1101')
})

test('drops nothing when ssb-db2 compacts its log, or rebuilds its indexes', { skip }, async (t) => {
  const { pub, people, people: [bob, carl, dave, eve] } = await pubWithPeople(t)
  const ann = await app(t)
  const { key } = await createMessage(ann, { keys: ssb.generate(), content: { type: 'post' } })
  for (const state of [true, false, true]) await contact(ann, bob, { following: state })
  await contact(ann, carl, following, bob)
  for (const one of [dave, eve]) await contact(ann, one, following)
  await dial(ann, pub)
  await until('Ann had all', () => held(ann, people) === '1111')
  await pub.stop()
  await promisify(ann.db.del)(key)
  for (const [rebuild, unfollowed, left] of [[ann.db.compact, dave, '1101'], [ann.db.reset, eve, '1100']] as const) {
    await promisify(rebuild)()
    // This unfollow shows when the plugin has read the new index.
    await contact(ann, unfollowed, { following: false })
    await until('the unfollow had worked', () => statusAt(ann, unfollowed) === undefined)
    t.equal(held(ann, people), left)
  }
})

test('applies a follow and a block while the index stays behind a busy log', { skip }, async (t) => {
  const { pub, people, people: [bob, carl, dave] } = await pubWithPeople(t)
  // The log is written after each message, and the index only after a silence of 250 ms.
  const ann = await app(t, ssb.generate(), {}, { db2: { writeTimeout: 5 } })
  await dial(ann, pub)
  const heldWhileBusy = async (expected: string): Promise<string> => {
    for (let i = 0; i < 500 && held(ann, people) !== expected; i += 1) {
      await createMessage(ann, { keys: dave, content: { type: 'post' } })
      await new Promise((resolve) => setTimeout(resolve, 20))
    }
    return held(ann, people)
  }
  await contact(ann, carl, following, bob)
  await contact(ann, bob, following)
  t.equal(await heldWhileBusy('1100'), '1100')
  await contact(ann, bob, { blocking: true })
  t.equal(await heldWhileBusy('0000'), '0000')
})

test('withholds an author at the pub from whom the author blocks, until the unblock', { skip }, async (t) => {
  const [pub, bob, eve] = await Promise.all([app(t), app(t), app(t)])
  for (const [from, to] of [[pub, bob], [pub, eve], [bob, pub], [eve, pub], [eve, bob]] as const)
    await contact(from, to, following)
  const rpcs = await Promise.all([bob, eve].map((peer) => promisify(peer.conn.connect)(pub.getAddress('device'))))
  await tell(bob, 'before', eve)
  // ssb-ebt carries the block to the pub.
  await contact(bob, eve, { blocking: true })
  while (!await promisify(pub.friends.isBlocking)({ source: bob.id, dest: eve.id })) await tell(pub, String(Math.random()), bob)
  await tell(bob, 'after', pub)
  await tell(pub, 'later', eve)
  await tell(eve, 'still heard', pub)
  t.equal(statusAt(eve, bob), 'before')
  await contact(bob, eve, { blocking: false })
  await until('Eve had caught up', () => statusAt(eve, bob) === 'after')
  t.deepEqual(rpcs.map(({ closed }) => closed), [false, false])
})

for (const what of ['all', 'a list']) {
  test(`neither fetches nor relays a blocked person, also after a restart, when a pub follows ${what}`, { skip }, async (t) => {
    // ssb-friends hangs up on Eve herself, so her changes come through another relay.
    const [keys, bob, eve, relay] = [ssb.generate(), await bare(t), await bare(t), await bare(t)]
    const follow = what === 'all' ? what : [bob.id, eve.id, relay.id]
    const first = await app(t, keys, { follow })
    await Promise.all([dial(eve, relay), dial(relay, first)])
    await tell(eve, 'before', first)
    await contact(first, eve, { blocking: true })
    while (!await promisify(first.friends.isBlocking)({ source: first.id, dest: eve.id }))
      await tell(first, String(Math.random()), relay)
    await tell(eve, 'during', relay)

    async function checkBlock(pub: Opened): Promise<void> {
      await dial(bob, pub)
      await tell(relay, String(Math.random()), bob)
      await Promise.all([pub, bob].map(({ store }) => store.ready()))
      t.deepEqual([statusAt(pub, eve), statusAt(bob, eve)], ['before', undefined])
    }
    await checkBlock(first)
    await first.stop()
    const second = await app(t, keys, { follow })
    await dial(relay, second)
    await checkBlock(second)

    await contact(second, eve, { blocking: false })
    await until('Bob had caught up', () => statusAt(bob, eve) === 'during')
  })
}

test('applies a public block, and relays but hides a privately blocked person, when a pub follows all', { skip }, async (t) => {
  const warnings = warningsIn(t)
  const [keys, bob, eve, relay] = [ssb.generate(), await bare(t), await bare(t), await bare(t)]
  await Promise.all([bob, eve].map((peer) => dial(peer, relay)))
  const first = await app(t, keys, { follow: 'all' })
  await contact(first, bob, { blocking: true, recps: [first.id] })
  await contact(first, eve, { blocking: true })
  await promisify(first.friends.isBlocking)({ source: first.id, dest: eve.id })

  async function checkBlocks(pub: Opened): Promise<void> {
    await dial(relay, pub)
    await tell(eve, String(Math.random()), relay)
    const reader = await bare(t)
    await dial(reader, pub)
    await tell(bob, String(Math.random()), reader)
    t.deepEqual([statusAt(reader, eve), statusAt(pub, eve), statusAt(pub, bob), warnings], [undefined, undefined, undefined, []])
    await pub.stop()
  }
  await checkBlocks(first)
  await checkBlocks(await app(t, keys, { follow: 'all' }))
})

test('sends its last write before ssb-conn closes the connections', { skip }, async (t) => {
  const [ann, pub] = await Promise.all([app(t), bare(t)])
  await promisify(ann.conn.connect)(pub.getAddress('device'))
  await tell(ann, 'first', pub)
  ann.store.register(`${ann.id}/status`).write('last')
  await ann.stop()
  t.equal(statusAt(pub, ann), 'last')
})

test('closes during its start', { skip }, async (t) => {
  const path = join(folder, 'brief')
  const plugin = gossip({ net, follow: { hops: 2 }, journal: join(path, net) })
  const ann = await started(t, ssb.app(plugin, { keys: ssb.generate(), path }))
  const failure = ann.pullGossip.open().then(() => '', String)
  await ann.stop()
  t.match(await failure, /ERR_CLOSED/)
})

test('keeps its nearest friend when a graph of 60,000 has more than followsMax in reach', { skip }, async (t) => {
  const { pub, people: [bob] } = await pubWithPeople(t)
  const keys = ssb.generate()
  const crowd = Object.fromEntries(Array.from({ length: 60_000 }, () => [identityOf(randomBytes(32)), 2]))
  // Signing so many contact messages would take minutes.
  const plugin = gossip({ net, follow: { hops: 2 } })
  const init: typeof plugin.init = (peer, config) => {
    void Promise.resolve().then(() => addDistances(peer as Hooked, crowd))
    return plugin.init(peer, config)
  }
  const warnings = t.capture(process, 'emitWarning')
  const peer = await started(t, ssb.scuttlebutt({ ...plugin, init }, { keys, path: join(folder, 'crowd') }))
  const ann = Object.assign(peer, await peer.pullGossip.open())
  t.match(String(warnings()[0]?.args[0]), /ERR_FULL: 60001 identities/)
  await dial(ann, pub)
  await contact(ann, bob, following)
  await until("Ann had Bob's status", () => statusAt(ann, bob) === 'here')
})

type Hops = (done: (error: Error | null, distances: object) => void) => void
type Hooked = { friends: { hops: { hook(around: (hops: Hops, args: Parameters<Hops>) => void): void } } }

function addDistances({ friends }: Hooked, more: object): void {
  friends.hops.hook((hops, [done]) => hops((error, distances) => done(error, { ...more, ...distances })))
}
