/**
 * Tests a catch-up from two peers, which send different writers.
 */
import test from 'tape'
import {
  acknowledgesBesideUnrelatedCatchUp,
  duplicatesOfBusyReader,
  join,
  keepsSmallFrames,
  lookupsOfHub,
  lostBesideFastPub,
  lostBesideFilter,
  overtakenBesideFilter,
  posts,
  postsBeforeMembers,
  pubsWithPosts,
  refusedBeforeMembers,
  reorderedAcrossLives,
  sendsMostPostsOnce,
  sentAfterGot,
  sentAfterGotAndAsk,
  sentAfterGotOfForgeries,
  tellsUnstatedChanges
} from '../../../sim/several-source-stories.js'
import { slow } from '../../../support/slow.js'

test('sends most changes once when two peers serve a catch-up', (t) => {
  t.ok(sendsMostPostsOnce())
  t.end()
})

test('leaves out exactly the changes that a peer has got from others', (t) => {
  t.deepEqual(sentAfterGot(), ['1', '4', '5'])
  t.end()
})

test('sends the changes of a got when the peer asks for them later', (t) => {
  t.deepEqual([...new Set(sentAfterGotAndAsk())].sort(), ['1', '2', '3', '4', '5'])
  t.end()
})

test('sends its real changes when the peer has got forged ones from others', (t) => {
  t.deepEqual(sentAfterGotOfForgeries(), ['1', '2', '3', '4', '5'])
  t.end()
})

test('lists only changes that the peer has stated in a got', (t) => {
  t.notOk(tellsUnstatedChanges())
  t.end()
})

test("keeps a writer's order when it has restarted without a journal", (t) => {
  t.equal(reorderedAcrossLives(), 0)
  t.end()
})

test('sends the changes that another peer lacks before the end of a catch-up', (t) => {
  t.deepEqual([overtakenBesideFilter(), lostBesideFilter()], [0, 0])
  t.end()
})

test('delivers expiring values when a peer with a fast clock ends its catch-up first', (t) => {
  t.equal(lostBesideFastPub(), 0)
  t.end()
})

test('believes a fast relay within seconds when another catch-up has nothing new of the writer', (t) => {
  t.ok(acknowledgesBesideUnrelatedCatchUp())
  t.end()
})

test('keeps a got within a small frameBytesMax', slow, (t) => {
  t.ok(keepsSmallFrames(true, 20_000, 2))
  t.ok(keepsSmallFrames(false, 12_000, 2), 'also when only the peer has that limit')
  t.end()
})

test('does no more work for each change when four times as many peers upload their own', slow, (t) => {
  const [few, many] = [lookupsOfHub(15), lookupsOfHub(60)]
  t.ok(many < 1.5 * few, `${few} and ${many} lookups for each change`)
  t.end()
})

test('sends most changes once when the reader writes all through its catch-up', slow, (t) => {
  const duplicates = duplicatesOfBusyReader()
  t.ok(duplicates < posts / 3, `${duplicates} duplicates`)
  t.end()
})

test('keeps the order of the writers when authorize restricts the peers', (t) => {
  t.equal(refusedBeforeMembers(), 0)
  t.end()
})

for (
  const [when, options, atSync] of [
    ['in its first sync', {}, 300],
    ['while the hub keeps claiming', { isBusy: true }, 300],
    ['behind more forbidden posts than it can list', { spam: 300 }, 300],
    ['after its first sync', { isLive: true }, 0]
  ] as const
) {
  test(`gets the posts that a hub sends before the list of members that allows them ${when}`, (t) => {
    t.deepEqual(postsBeforeMembers(options), { atSync, atEnd: 300, later: 1 })
    t.end()
  })
}

test('gets every change when one of the peers is lost during the catch-up', (t) => {
  const network = pubsWithPosts()
  const { store } = network.add('reader')
  join(network, [300, 100])
  network.until(() => store.names('post').length > posts / 2, 30_000)
  network.crash('a')
  network.run(30_000)
  t.equal(store.names('post').length, posts)
  t.end()
})

test('gets the changes that a quota has refused when space is freed during the catch-up', (t) => {
  const network = pubsWithPosts()
  const { store } = network.add('reader', { limits: { cellsMax: posts + 100, graceMs: 100, skewMsMax: 1_000 } })
  let refused = 0
  store.on('refused', ({ count }) => void (refused += count)).on('filling', () => {})
  for (let i = 0; i < posts - 200; i += 1) store.counter(`old ${i}`).increment(1, { expire: store.now() + 5_000 })
  join(network)
  network.run(60_000)
  t.ok(refused > 0)
  t.equal(store.names('post').length, posts)
  t.end()
})
