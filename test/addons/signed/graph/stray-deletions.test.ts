/**
 * Tests that a host applies the deletions of a stray, and takes nothing else from it.
 */
import test from 'tape'
import { records } from '../../../../addons/entries/records.js'
import { faultsIn, seedsOf, toldOf } from '../../../sim/seeds.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { visitsOf } from '../../../support/work.js'
import { ann, bob, carl, eve, give, Hand, hostOf, link, record, type Person } from '../hosts.js'
import { deletionHistory, postsAfterDeletion, strayAtPub } from './stray-deletions.js'

for (const when of ['connected', 'offline', 'restarted', 'on another device'] as const) {
  test(`serves no post after a new follow when a stray has deleted it, ${when}`, (t) => {
    t.deepEqual(postsAfterDeletion(when), ['kept'])
    t.end()
  })
}

test("removes a stray's deleted post from the journal", (t) => {
  const { world, pub, eves, posts } = strayAtPub()
  posts().delete(posts().value[0]?.id ?? '')
  world.meet(pub, eves)
  const stored = [...pub.shelf.copy()].join()
  t.deepEqual([stored.includes('my address'), stored.includes('kept')], [false, true])
  t.end()
})

for (const isRestarted of [false, true]) {
  test(`applies a stray's deletions of shared names when they come from ${isRestarted ? 'a new' : 'the same'} life`, (t) => {
    const { world, pub, eves } = strayAtPub(({ store }) => {
      for (const name of ['likes', 'visits']) store.counter(name).increment(5)
      for (const name of ['tags', 'notes']) for (const tag of ['red', 'blue']) store.set(name).add(tag)
      store.register('topic').write('soup')
    })
    pub.store.counter('likes').increment()
    if (isRestarted) eves.restart({ follow: [], restored: true })
    const { store } = eves
    for (const name of ['likes', 'visits']) store.counter(name).increment(2)
    store.set('tags').delete('red')
    for (const [kind, name] of [['counter', 'likes'], ['set', 'notes'], ['register', 'topic']] as const)
      store.delete({ kind, name })
    world.meet(pub, eves)
    pub.graph.follow(eve.id)
    world.clock.run(100)
    const handles = [pub.store.counter('likes'), pub.store.counter('visits'), pub.store.set('tags'), pub.store.set('notes')]
    t.deepEqual([...handles, pub.store.register('topic')].map(({ value }) => value), [1, 5, ['blue'], [], undefined])
    t.end()
  })
}

test('stores and confirms nothing else of a stray, and gets it all after a new follow', (t) => {
  const { world, pub, eves, posts } = strayAtPub()
  const { cells } = pub.store.statistics()
  world.link(pub, eves)
  posts().delete(posts().insert({ text: 'brief' }))
  posts().insert({ text: 'later' })
  posts().update(posts().value[1]?.id ?? '', { text: 'edited' })
  world.clock.run(1_000)
  t.deepEqual([pub.store.statistics().cells, eves.store.peers()[0]?.obstacle], [cells, 'unfollowed'])
  posts().delete(posts().value[0]?.id ?? '')
  world.clock.run(1_000)
  t.deepEqual([eves.store.peers()[0]?.obstacle, pub.store.coherent], ['unfollowed', true])
  pub.graph.follow(eve.id)
  world.clock.run(1_000)
  t.deepEqual(records(pub.store, 'post/').value.map(({ text }) => text), ['edited', 'later'])
  t.end()
})

for (const isRestarted of [false, true]) {
  test(`drops a value that ${isRestarted ? 'a new life of ' : ''}a stray has deleted, and then written again`, (t) => {
    const names = [`${eve.id}/name`, 'topic']
    const { world, pub, eves } = strayAtPub(({ store }) => names.map((name) => store.register(name).write('old')))
    const values = (): unknown[] => names.map((name) => pub.store.register(name).value)
    pub.store.register('topic').write('own')
    if (isRestarted) eves.restart({ follow: [], restored: true })
    for (const name of names) {
      eves.store.delete({ kind: 'register', name })
      eves.store.register(name).write('new')
    }
    world.meet(pub, eves)
    t.deepEqual([values(), [...pub.shelf.copy()].join().includes('"old"')], [[undefined, 'own'], false])
    pub.restart()
    pub.graph.follow(eve.id)
    world.meet(pub, eves)
    t.equal(values()[0], 'new', 'which comes after a new follow')
    t.end()
  })
}

for (const [when, linkedMs] of [['a while', 1_000], ['only just', 0]] as const) {
  test(`applies a stray's deletions when it closes next, and has been connected ${when}`, async (t) => {
    const { world, pub, eves, posts } = strayAtPub((device) => device.post(150))
    world.link(pub, eves, { lagMs: 20 })
    world.clock.run(linkedMs)
    for (const { id } of posts().value) posts().delete(id)
    const closed = eves.store.close()
    world.clock.run(1_000)
    t.deepEqual([pub.held().length, pub.store.peers().some(({ connected }) => connected)], [0, false])
    await world.finish(closed)
  })
}

test("keeps the elements of a stray's compacted set, and gets one that was added again after a new follow", (t) => {
  const name = `${eve.id}/tags`
  const { world, pub, eves } = strayAtPub(({ store }) => ['old', 'again'].map((tag) => store.set(name).add(tag)))
  eves.restart({ follow: [], limits: { elementsMax: 100 } })
  eves.store.set(name).add('again')
  for (let i = 0; i < 200; i += 1) for (const call of ['add', 'delete'] as const) eves.store.set(name)[call](`${i}`)
  world.meet(pub, eves)
  t.deepEqual(pub.store.set(name).value, ['old'])
  pub.graph.follow(eve.id)
  world.meet(pub, eves)
  t.deepEqual(pub.store.set(name).value, ['old', 'again'])
  t.end()
})

test('sends many deletions in several frames, each once in a session, and then falls silent', (t) => {
  const { world, pub, eves, posts } = strayAtPub((device) => device.post(150))
  const { sentChanges } = eves.store.statistics()
  for (const { id } of posts().value) posts().delete(id)
  world.link(pub, eves)
  world.clock.run(1_000)
  const sent = eves.store.statistics().sentChanges - sentChanges
  world.clock.run(120_000)
  t.deepEqual([pub.held().length, sent, eves.store.statistics().sentChanges - sentChanges], [0, 2 * 152, sent])
  t.end()
})

test('tells a stray that its clock is days ahead, and accepts all of its deletion once that is corrected', (t) => {
  const { world, pub, eves, posts } = strayAtPub()
  let aheadMs = 48 * 3_600_000
  eves.restart({ follow: [], now: () => world.clock.date() + aheadMs })
  const codes: string[] = []
  eves.store.on('refused', ({ code }) => codes.push(code))
  pub.store.on('refused', () => {}).on('clock', () => {})
  posts().delete(posts().value[0]?.id ?? '')
  world.link(pub, eves)
  world.clock.run(10_000)
  t.deepEqual([codes, pub.held().length], [['skew'], 1])
  aheadMs = 0
  world.clock.run(60_000)
  t.deepEqual([pub.held().length, pub.store.coherent, eves.store.peers()[0]?.refusedByPeer], [1, true, {}])
  t.end()
})

test('sends no deletion to a host that has pruned or blocked the identity', (t) => {
  for (const call of ['prune', 'block'] as const) {
    const { world, pub, eves, posts } = strayAtPub()
    pub.graph[call](eve.id)
    const { sentChanges } = eves.store.statistics()
    posts().delete(posts().value[0]?.id ?? '')
    world.meet(pub, eves)
    t.equal(eves.store.statistics().sentChanges, sentChanges, call)
  }
  t.end()
})

test('sends no deletion that authorize hides from the peer', (t) => {
  const { world, pub, eves, posts } = strayAtPub()
  eves.restart({ follow: [], authorize: () => ({ read: () => false, write: true }) })
  posts().delete(posts().value[0]?.id ?? '')
  world.meet(pub, eves)
  t.equal(pub.held().length, 2)
  t.end()
})

test("ignores a stray's new values that a peer sends unasked, and refuses a forged deletion", (t) => {
  const { world: { clock }, pub, eves } = strayAtPub(({ store }) => store.register(`${eve.id}/name`).write('Eve'))
  const name = pub.store.register(`${eve.id}/name`)
  const codes: string[] = []
  pub.store.on('refused', ({ code }) => codes.push(code))
  eves.store.register(`${eve.id}/name`).write('Spam')
  const messages = record(clock, eves.store)
  give(clock, pub.store, messages)
  t.deepEqual([name.value, codes], ['Eve', []])
  const cleared = messages.map((message) => ({ ...message, c: message.c.map((body) => (body as unknown[]).slice(0, 1)) }))
  give(clock, pub.store, cleared)
  t.deepEqual([name.value, codes], ['Eve', ['signature']])
  t.end()
})

test('tells a stray up to which seq it holds each author, and tells no other peer', (t) => {
  const { world: { clock }, pub, eves } = strayAtPub()
  const toldTo = (one: Person): unknown[] =>
    new Hand(clock, pub.store, one).heard.flat().filter((message) => 'stray' in Object(message))
  const author = record(clock, eves.store)[0]?.author ?? ''
  t.deepEqual([toldTo(eve), toldTo(carl)], [[{ stray: { [author]: 2 } }], []])
  t.end()
})

test('ends the session when a message stray has 257 authors, but not when it has 256', (t) => {
  const { world: { clock } } = strayAtPub()
  const peersAfter = (length: number): boolean => {
    const host = hostOf(clock, ann).on('error', () => {})
    const hand = new Hand(clock, host, bob)
    hand.say({ stray: Object.fromEntries(Array.from({ length }, (_, i) => [`${ann.id}/a~${i}`, 1])) })
    clock.run(100)
    return host.peers().some(({ connected }) => connected)
  }
  t.deepEqual([peersAfter(256), peersAfter(257)], [true, false])
  t.end()
})

test('sends nothing twice, and does no more work in a larger store, when a stranger repeats the message stray', (t) => {
  const [few = 0, many = 0] = [100, 400].map((size) => {
    const clock = new Clock()
    const host = hostOf(clock, ann, { follow: [] })
    for (let i = 0; i < size; i += 1) host.register(`${ann.id}/${i}`).write(i)
    host.register(`${ann.id}/0`).clear()
    const hand = new Hand(clock, host, bob, { follow: { follow: [], unfollow: [], all: false } }).tell({ stray: {} })
    const author = hand.changes[0]?.author ?? ''
    const work = visitsOf(() => {
      for (let i = 0; i < 50; i += 1) {
        host.counter('n').increment()
        hand.tell({ stray: { [author]: 0 } })
      }
    })
    t.deepEqual(hand.changes.flatMap(({ n }) => n), [`${ann.id}/0`])
    return work
  })
  t.ok(many < 2 * few, `${few} visits, and ${many} in the larger store`)
  t.end()
})

test('sends the deletions of a host without a journal at once', (t) => {
  const { world: { clock }, pub } = strayAtPub()
  const carls = hostOf(clock, carl, { follow: [] })
  const name = `${carl.id}/name`
  carls.register(name).write('Carl')
  pub.graph.follow(carl.id)
  link(carls, pub.store)
  clock.run(500)
  pub.graph.unfollow(carl.id)
  clock.run(500)
  carls.delete({ kind: 'register', name })
  clock.run(20)
  t.equal(pub.store.register(name).value, undefined)
  t.end()
})

test("applies a stray's deletions, and loses no other post, in random histories", slow, (t) => {
  const seeds = seedsOf(100)
  t.deepEqual(faultsIn(seeds, deletionHistory), [], toldOf(seeds))
  t.end()
})
