/**
 * Stories of compactions.
 */
import assert from 'node:assert/strict'
import {
  add,
  atEach,
  atNext,
  broken,
  direct,
  groupRoom,
  inRoom,
  takeCalls,
  type Fleet,
  type Server,
  type Story
} from '../fleet.js'

async function logBytes(fleet: Fleet): Promise<number> {
  return Number((await fleet.sql('select sum(length(body)) from log'))[0]?.['sum'])
}

/** Ann has written two large values of a group. `remove` lets Bob delete one, and `largeAt` counts those that a server holds. */
async function groupAt(fleet: Fleet, server: Server) {
  const [ann, bob] = [await fleet.user(), await fleet.user()]
  await inRoom(ann, (store) => ['one', 'two'].forEach((name) => store.register(name).write('x'.repeat(9_000))), groupRoom)
  await inRoom(bob, () => {}, groupRoom)
  for (const user of [ann, bob]) await fleet.visit(user, server)
  const remove = async (name: string): Promise<void> => {
    await inRoom(bob, (store) => store.delete({ kind: 'register', name }), groupRoom)
    await fleet.visit(bob, server)
  }
  const largeAt = (one: Server) => inRoom(one, (store) => Math.floor(store.statistics().bytes / 12_000), groupRoom)
  return { bob, remove, largeAt }
}

export const compactions = {
  async "removes a group's deleted value from the table, and from a server that no member visits"(fleet) {
    const [a, b] = [await fleet.server(), await fleet.server()]
    const { remove, largeAt } = await groupAt(fleet, a)
    const store = await a.open(groupRoom)
    await b.open(groupRoom)
    await remove('one')
    await store.compact()
    for (const server of [b, a]) await server.feed.poll().then(() => fleet.sleep(500))
    assert.deepEqual([await largeAt(a), await largeAt(b), await largeAt(await fleet.server())], [1, 1, 1])
  },

  async 'loads no deleted value of a group when its server has closed'(fleet) {
    const server = await fleet.server()
    const { remove, largeAt } = await groupAt(fleet, server)
    await remove('one')
    await server.close()
    assert.equal(await largeAt(await fleet.server()), 1)
  },

  async 'loads no deleted value of a group when its server has died before a compaction'(fleet) {
    const [dead, other] = [await fleet.server(), await fleet.server()]
    const { remove, largeAt } = await groupAt(fleet, dead)
    for (const server of [dead, other]) await server.open(groupRoom)
    await remove('one')
    await fleet.sleep(500)
    dead.detour = broken
    const [next, bytes] = [await fleet.server(), await logBytes(fleet)]
    await other.feed.poll().then(() => fleet.sleep(500))
    assert.deepEqual([await largeAt(next), await largeAt(other)], [1, 1])
    await next.close()
    assert.ok(await logBytes(fleet) < bytes - 9_000, 'the next server has removed it from the table')
    dead.detour = direct
  },

  async "removes a group's value from the table when it is deleted within a compaction"(fleet) {
    const server = await fleet.server()
    const { bob, remove, largeAt } = await groupAt(fleet, server)
    const [store, bobs] = [await server.open(groupRoom), await bob.open(groupRoom)]
    await remove('one')
    const dial = fleet.dial(bob, server)
    await dial.synced()
    atNext(server, 'scrub', (send) => (bobs.delete({ kind: 'register', name: 'two' }), fleet.sleep(1_000).then(send)))
    await store.compact()
    await dial.synced()
    dial.cut()
    await store.compact()
    assert.deepEqual([await largeAt(server), await largeAt(await fleet.server())], [0, 0])
  },

  async "keeps a group's value at a server that has it when the table is restored without it"(fleet) {
    const server = await fleet.server()
    const first = await fleet.user()
    await server.open(groupRoom)
    await add(first, 'early', groupRoom)
    await fleet.visit(first, server)
    const restore = await fleet.backup()
    const { largeAt } = await groupAt(fleet, server)
    await restore()
    await inRoom(server, (store) => store.compact(), groupRoom)
    assert.deepEqual([await largeAt(server), await largeAt(await fleet.server())], [2, 2])
  },

  async 'keeps a row that arrives within a compaction'(fleet) {
    const [a, b] = [await fleet.server(), await fleet.server()]
    await add(a, '1')
    atNext(a, 'scrub', (send) => add(b, '2').then(send))
    await inRoom(a, (store) => store.compact())
    assert.deepEqual([await fleet.newcomer(a), await fleet.stored()], ['1,2', '1,2'])
  },

  async 'removes a deleted value from the table when its room closes'(fleet) {
    const server = await fleet.server()
    await inRoom(server, (store) => store.register('v').write('hush'))
    await fleet.unload(server)
    assert.equal(await fleet.logHas('hush'), true)
    await inRoom(server, (store) => store.delete({ kind: 'register', name: 'v' }))
    await fleet.unload(server)
    assert.equal(await fleet.logHas('hush'), false)
  },

  async 'removes a deleted value when two compactions cross'(fleet) {
    const [a, b] = [await fleet.server(), await fleet.server()]
    await inRoom(a, (store) => store.register('v').write('hush'))
    atNext(b, 'scrub', (send) => fleet.sleep(1_000).then(send))
    const other = inRoom(b, (store) => store.compact())
    await fleet.sleep(100)
    atNext(a, 'scrub', (send) => other.then(send))
    await inRoom(a, (store) => (store.delete({ kind: 'register', name: 'v' }), store.compact()))
    assert.equal(await fleet.logHas('hush'), false)
  },

  async 'compacts once when three servers learn of one deletion'(fleet) {
    const servers = [await fleet.server(), await fleet.server(), await fleet.server()] as const
    await inRoom(servers[0], (store) => store.register('v').write('hush'))
    await Promise.all(servers.map((server) => server.open('r')))
    await inRoom(servers[0], (store) => store.delete({ kind: 'register', name: 'v' }))
    for (const server of servers) await server.feed.poll()
    await fleet.sleep(500)
    for (const server of servers) await server.close()
    assert.equal(servers.flatMap(takeCalls).filter((call) => call === 'scrub').length, 1)
    assert.equal(await fleet.logHas('hush'), false)
  },

  async 'removes an overwritten value at a load a day later, and not before'(fleet) {
    for (const text of ['hush', 'second', 'third']) {
      const server = await fleet.server()
      await inRoom(server, (store) => store.register('v').write(text))
      await server.close()
    }
    assert.equal(await fleet.logHas('hush'), true)
    fleet.jumpedMs += 24 * 3_600_000
    const server = await fleet.server()
    await inRoom(server, (store) => assert.equal(store.register('v').value, 'third'))
    await server.close()
    assert.equal(await fleet.logHas('hush'), false)
  },

  async 'compacts no second time when another server was faster, and writes go on'(fleet) {
    const [a, b] = [await fleet.server(), await fleet.server()]
    const write = (text: string) => inRoom(b, (store) => store.register('v').write(text))
    await write('hush')
    await write('second')
    atNext(a, 'scrub', (send) => inRoom(b, (store) => store.compact()).then(() => write('third')).then(send))
    await inRoom(a, (store) => store.compact())
    assert.equal(takeCalls(a).filter((call) => call === 'scrub').length, 1)
    assert.equal(await fleet.logHas('hush'), false)
    await inRoom(a, (store) => store.compact())
    assert.equal(await fleet.logHas('second'), false)
  },

  async 'confirms writes, and adds no copy of the room, while compactions fail'(fleet) {
    const server = await fleet.server()
    const store = await server.open('r')
    const overwrite = async (times: number): Promise<void> => {
      for (let i = 0; i < times; i += 1) await (store.register('v').write(`${i}`.padEnd(5_000)), store.settled({ disk: true }))
    }
    server.detour = (send, call) => (call === 'scrub' || call === 'shrink' ? broken(send, call) : send())
    await overwrite(20)
    await assert.rejects(store.compact(), { code: 'ERR_DISK' })
    await overwrite(1)
    assert.equal(await logBytes(fleet) < 22 * 5_300, true)
    assert.equal(takeCalls(server).filter((call) => call === 'shrink').length, 1)
    assert.match(server.errors.join(), /was not compacted/)
    server.detour = direct
    await fleet.sleep(10_000)
    await overwrite(50)
    assert.equal(await logBytes(fleet) < 40_000, true)
  },

  async 'confirms the write of a slow server in a room that another one keeps compacting'(fleet) {
    const [fast, slow] = [await fleet.server({ polls: true }), await fleet.server({ polls: true })]
    const [hot, other] = [await fast.open('r'), await slow.open('r')]
    let isStored = false
    slow.detour = (send) => fleet.sleep(150).then(send)
    for (let i = 0; i < 70; i += 1) {
      hot.register('v').write(`${i}`.padEnd(10_000))
      if (i === 30) void (other.set('s').add('x'), other.settled({ disk: true })).then(() => (isStored = true), () => {})
      await fleet.sleep(30)
    }
    assert.equal(isStored && fast.calls.includes('shrink'), true)
  },

  async 'keeps the writes that come while a large room is compacted'(fleet) {
    const server = await fleet.server()
    const store = await server.open('r')
    for (let i = 0; i < 6_000; i += 1) store.register(`post/${i}`).write(`text ${i}`)
    let [isDone, writes] = [false, 0]
    const write = (left: number): void => {
      store.counter('n').increment()
      store.set('s').add(`${writes += 1}`)
      if (left > 0 && !isDone) fleet.clock.soon(() => write(left - 1))
    }
    atEach(server, 'read', (send) => send().finally(() => write(50)))
    await store.compact()
    isDone = true
    await store.close()
    const seen = await inRoom(await fleet.server(), (its) => [its.names().length, its.counter('n').value, its.set('s').size])
    assert.deepEqual(seen, [6_002, writes, writes])
  }
} satisfies Record<string, Story>
