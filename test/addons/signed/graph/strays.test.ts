/**
 * Tests that reads leave out what a stray has written to shared names.
 */
import test from 'tape'
import { WebSocket } from 'ws'
import { link, createStore, type Store } from '../../../../index.js'
import { createClient } from '../../../../addons/entries/client.js'
import { slidingWindow } from '../../../../addons/entries/kinds.js'
import { createNode } from '../../../../addons/entries/node.js'
import { presence } from '../../../../addons/entries/records.js'
import { followGraph, signed } from '../../../../addons/entries/signed.js'
import { eventually } from '../../../support/deadline.js'
import { listening } from '../../../support/nodes.js'
import { slow } from '../../../support/slow.js'
import { ann, bob, carl, eve, net } from '../hosts.js'
import { lookupsOf } from '../lookups.js'
import { World, type Device } from './world.js'

const kinds = [slidingWindow]

/** Ann follows Bob and Eve, and has what each has written. */
function circle(write: (store: Store, name: 'bob' | 'eve') => void, devices = 1): { world: World; anns: Device } {
  const world = new World()
  const anns = world.device(ann, { kinds })
  for (const [person, name, count] of [[bob, 'bob', devices], [eve, 'eve', 1]] as const) {
    anns.graph.follow(person.id)
    for (let i = 0; i < count; i++) {
      const device = world.device(person, { follow: [], kinds })
      write(device.store, name)
      world.meet(anns, device, { ms: 100 })
    }
  }
  return { world, anns }
}

function writeShared(store: Store, name: string): void {
  store.counter('votes').increment(name === 'eve' ? 7 : 1)
  store.counter(`votes of ${name}`).increment(2)
  store.register('topic').write(name)
  for (const tag of ['both', name]) store.set('tags').add(tag)
  store.use(slidingWindow, 'visits').add()
}

test("leaves out a stray's counts, writes and elements, and shows them again after a follow", (t) => {
  const { world, anns, anns: { store, graph } } = circle(writeShared)
  const handles = [store.counter('votes'), store.register('topic'), store.set('tags'), store.use(slidingWindow, 'visits')]
  const queries = [
    store.query({ prefix: 'votes' }),
    store.query({ kind: 'counter', prefix: 'votes', order: 'value', descending: true })
  ]
  const heard = new Set<unknown>()
  for (const one of [...handles, ...queries]) one.subscribe(() => heard.add(one))
  store.on('expire', ({ name }) => t.fail(`${name} has not expired`))
  const read = (): unknown[] => {
    heard.clear()
    world.clock.run(100)
    const names = [store.names('votes'), ...queries.map(({ value }) => value.rows)].map((list) => list.map(({ name }) => name))
    return [...handles.map(({ value }) => value), ...names]
  }
  const whole = read()
  t.deepEqual(whole.slice(0, 4), [8, 'eve', ['both', 'bob', 'eve'], 2])
  graph.unfollow(eve.id)
  const names = ['votes', 'votes of bob']
  t.deepEqual(read(), [1, 'bob', ['both', 'bob'], 1, names, names, names.toReversed()])
  t.equal(heard.size, 6, 'each subscriber hears of it')
  graph.follow(eve.id)
  t.deepEqual([read(), heard.size], [whole, 6])
  graph.unfollow(eve.id)
  world.clock.run(1_000)
  anns.restart()
  t.deepEqual([anns.store.counter('votes').value, anns.store.set('tags').value], [1, ['both', 'bob']], 'after a restart')
  t.end()
})

test("resets, overwrites and removes what it sees, and keeps a stray's own names", (t) => {
  const { anns: { store, graph } } = circle((store, name) => {
    writeShared(store, name)
    if (name === 'eve') store.register(`${eve.id}/photo`).write(5)
  })
  graph.unfollow(eve.id)
  const tags = store.set('tags')
  t.deepEqual([store.counter('votes').increment().value, store.counter('votes').reset().value], [2, 1], "Bob's vote stays")
  t.deepEqual([tags.has('eve'), tags.add('eve'), tags.has('eve'), tags.delete('eve'), tags.has('eve')].map(Number), [
    0,
    1,
    1,
    1,
    0
  ])
  t.deepEqual([store.register('topic').write('ann').value, store.register('topic').clear().value], ['ann', 'bob'])
  t.deepEqual([store.counter('votes of eve').exists, store.register(`${eve.id}/photo`).value], [false, 5])
  t.end()
})

test("tells a presence's subscriber when a visitor becomes a stray, and is followed again", (t) => {
  const { world, anns: { store, graph } } = circle((one, name) => void presence(one, 'here/').here(name))
  const [here, heard] = [presence(store, 'here/'), [] as number[]]
  here.subscribe(() => heard.push(here.value.length))
  for (const call of ['unfollow', 'follow'] as const) {
    graph[call](eve.id)
    world.clock.run(100)
  }
  t.deepEqual(heard, [1, 2])
  t.end()
})

test('visits few cells at a read or a write when a stray has written to a crowded name', slow, (t) => {
  const { anns: { store, graph } } = circle(writeShared, 60)
  const [votes, topic, tags] = [store.counter('votes'), store.register('topic'), store.set('tags')]
  for (let i = 0; i < 1_000; i++) tags.add(`tag ${i}`)
  graph.unfollow(eve.id)
  const read = (): unknown[] => [votes.value, topic.value, tags.size, tags.has('eve')]
  t.deepEqual(read(), [60, 'bob', 1_002, false])
  t.ok(lookupsOf(read) < 30, 'a read')
  t.ok(lookupsOf(() => [tags.delete('tag 0'), tags.size]) < 200, 'a write')
  t.deepEqual([votes.increment().value, tags.size], [61, 1_001])
  graph.follow(eve.id)
  t.deepEqual(read(), [68, 'eve', 1_002, true])
  t.end()
})

test("sends a client no stray's element, also after a change of that element", async (t) => {
  const graph = followGraph()
  const node = createNode({ signed: await signed({ keys: carl.keys, follow: graph }), net, listen: 'ws://127.0.0.1:0' })
  const eves = createStore({ signed: await signed({ keys: eve.keys, follow: [] }), net, kinds })
  await listening(node)
  const client = createClient({ connect: node.info() ?? '', WebSocket })
  t.teardown(() => Promise.all([client.close(), eves.close(), node.close()]))
  graph.follow(eve.id)
  writeShared(eves, 'eve')
  link(eves, node.store)
  const [tags, votes, own] = [client.set('tags'), client.counter('votes'), node.store.set('tags')]
  for (const one of [tags, votes]) one.subscribe(() => {})
  for (const tag of ['both', 'carl']) own.add(tag)
  await eventually(() => tags.size === 3 && votes.value === 7)
  graph.unfollow(eve.id)
  await eventually(() => tags.size === 2 && votes.value === 0)
  own.delete('both')
  own.add('last')
  await eventually(() => tags.has('last'))
  t.deepEqual(tags.value, ['carl', 'last'])
})
