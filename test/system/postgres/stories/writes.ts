/**
 * Stories of appends, and of what other servers' users see of them.
 */
import assert from 'node:assert/strict'
import { createBus, createStore } from '../../../../index.js'
import { modes } from '../../../promises/world/modes.js'
import { add, allModes, atEach, atNext, broken, count, elements, groupRoom, inRoom, takeCalls } from '../fleet.js'
import type { Fleet, Story } from '../fleet.js'
import { journalsInMaps, type Disk } from '../journals.js'

async function hearEvents(fleet: Fleet, { events, pauseMs, servers }: { events: number; pauseMs: number; servers: 1 | 2 }) {
  const start = () => fleet.server({ polls: true, pollMs: 1_000, compactBytesMin: 500 })
  const first = await start()
  const [speaker, listener] = [await fleet.user(), await fleet.user()]
  const [from, to] = [
    createBus({ gossip: (await speaker.open('r')).gossip }),
    createBus({ gossip: (await listener.open('r')).gossip })
  ]
  await fleet.dial(speaker, first).synced()
  await fleet.dial(listener, servers === 1 ? first : await start()).synced()
  atEach(first, 'add', (send) => fleet.sleep(50).then(send))
  const [said, heard] = [[...Array(events).keys()], [] as unknown[]]
  to.on('say', (n) => heard.push(n))
  for (const n of said) {
    from.emit('say', n)
    if (pauseMs > 0) await fleet.sleep(pauseMs)
  }
  await fleet.sleep(300)
  await inRoom(first, (store) => store.compact())
  await fleet.sleep(3_000)
  assert.ok(heard.join() === said.join(), `${heard.length} events were heard`)
}

export const writes = {
  async 'confirms a write only after its commit'(fleet) {
    const [server, user] = [await fleet.server(), await fleet.user()]
    const [store, dial] = [await user.open('r'), fleet.dial(user, server)]
    await dial.synced()
    atNext(server, 'add', (send) => fleet.sleep(2_000).then(send))
    store.set('s').add('x')
    await store.settled()
    assert.equal(await fleet.stored(), 'x')
  },

  async 'sends the newest first from a compacted log, and stores a catch-up in that order'(fleet) {
    for (const [name, mode] of [['r', modes.plain], ['signed', modes.signed], [groupRoom, modes.group]] as const) {
      const optionsOf = (host: string, role: 'user' | 'pub') => async () => {
        return { ...await mode.optionsOf(host, role, name), newestFirst: true, limits: { batchBytes: 2_048 } }
      }
      const first = await fleet.server({ options: optionsOf('pub', 'pub') })
      const writer = await fleet.user({ host: 'ann', options: optionsOf('ann', 'user') })
      await inRoom(writer, (store) => {
        for (let i = 1; i <= 200; i += 1) store.register(`chat/${i}`).write(i)
      }, name)
      await fleet.visit(writer, first)
      await inRoom(first, (store) => store.compact(), name)
      const reader = await fleet.user({ host: 'bob', options: optionsOf('bob', 'user') })
      const store = await reader.open(name)
      const arrived: string[] = []
      store.on('change', (change) => arrived.push(change.name))
      await fleet.visit(reader, await fleet.server({ options: optionsOf('pub', 'pub') }))
      assert.equal(arrived.length, 200)
      assert.ok(arrived.indexOf('chat/200') < 70, `the first frame of ${name} lacks the newest`)
    }
  },

  async 'gives a newcomer all confirmed writes when its server lags'(fleet) {
    for (const name of allModes) {
      const [a, b, user] = [await fleet.server(), await fleet.server(), await fleet.user()]
      await b.open(name)
      await add(user, "x\0'\n😀", name)
      await fleet.visit(user, a)
      assert.equal(await fleet.newcomer(b, name), "x\0'\n😀")
    }
  },

  async 'wakes a closed room when it changes at another server'(fleet) {
    const [a, b, user] = [await fleet.server(), await fleet.server({ polls: true }), await fleet.user()]
    await elements(user)
    await fleet.sleep(2_000)
    const dial = fleet.dial(user, b)
    await dial.synced()
    await add(a, 'x')
    await fleet.sleep(1_000)
    dial.cut()
    assert.equal(await elements(user), 'x')
  },

  async 'wakes a closed room when the wake overtakes the answer to its digest'(fleet) {
    const [a, b, user] = [await fleet.server(), await fleet.server({ polls: true }), await fleet.user()]
    await elements(user)
    await fleet.sleep(2_000)
    atNext(b, 'digests', async (send) => {
      const digests = await send()
      await add(a, 'x')
      await fleet.sleep(1_000)
      return digests
    })
    const dial = fleet.dial(user, b)
    await fleet.sleep(3_000)
    dial.cut()
    assert.equal(await elements(user), 'x')
  },

  async 'loads no room whose digest equals that of the user'(fleet) {
    for (const name of allModes) {
      const [a, b, user] = [await fleet.server(), await fleet.server(), await fleet.user()]
      await inRoom(user, (store) => [1, 2, 3].map(() => store.counter('n').increment()), name)
      const dial = fleet.dial(user, a)
      await fleet.sleep(20_000)
      dial.cut()
      await fleet.unload(a, name)
      takeCalls(a)
      await elements(a, name)
      await fleet.unload(a, name)
      assert.deepEqual(takeCalls(a), ['read', 'close_room'])
      await fleet.visit(user, b)
      assert.equal(b.statistics().loads, 0, name)
    }
  },

  async 'stores no digest when a server that lags closes its room'(fleet) {
    const [a, b, user] = [await fleet.server(), await fleet.server(), await fleet.user()]
    await add(user, 'x')
    await fleet.visit(user, b)
    await fleet.sleep(2_000)
    await add(a, 'y')
    await fleet.unload(b)
    await fleet.visit(user, await fleet.server())
    assert.equal(await elements(user), 'x,y')
  },

  async 'counts once when an append fails before, after or long before its commit'(fleet) {
    const server = await fleet.server()
    const store = await server.open('r')
    for (const commitMs of [0, 5_000, Infinity]) {
      atNext(server, 'add', async (send, call) => {
        if (commitMs === 0) await send()
        else if (commitMs < Infinity) void fleet.sleep(commitMs).then(send)
        return broken(send, call)
      })
      store.counter('n').increment()
      await assert.rejects(store.settled({ disk: true }), { code: 'ERR_DISK' })
      await fleet.sleep(2_000)
    }
    await fleet.sleep(5_000)
    assert.equal(await count(await fleet.server()), 3)
  },

  async 'claims no missing change when a server dies within a backlog'(fleet) {
    const [server, user] = [await fleet.server(), await fleet.user({ options: () => ({ audit: false }) })]
    const lines: string[] = []
    await inRoom(user, (store) => {
      for (let i = 0; i < 40; i += 1) store.register(`v${i}`).write('v'.repeat(9_000))
      return store.exportTo({ write: (text, done) => void (lines.push(text), done()), end: (done) => done() })
    })
    atNext(server, 'add', (send) => send().finally(() => void (server.detour = broken)))
    await inRoom(server, (store) => store.importFrom(lines.join(''))).catch(() => {})
    await fleet.visit(user, await fleet.server())
    assert.equal(await inRoom(await fleet.server(), (store) => store.names().length), 40)
  },

  async 'keeps all writes when two servers fill a room at once'(fleet) {
    const start = () => fleet.server({ options: () => ({ limits: { cellsMax: 3 } }) })
    const stores = [await (await start()).open('r'), await (await start()).open('r')]
    for (const [i, store] of stores.entries()) for (const letter of 'ab') store.set('s').add(letter + i)
    await Promise.all(stores.map((store) => store.close()))
    const third = await start()
    assert.equal(await fleet.newcomer(third), 'a0,a1,b0,b1')
    await assert.rejects(add(third, 'more'), { code: 'ERR_FULL' })
  },

  async 'leaves one author when three servers write in twelve loads'(fleet) {
    const servers = [await fleet.server(), await fleet.server(), await fleet.server()]
    for (const name of ['r', 'signed']) {
      for (const server of [servers, servers, servers, servers].flat()) {
        await inRoom(server, (store) => store.counter('n').increment(), name)
        await fleet.unload(server, name)
      }
      const user = await fleet.user()
      const store = await user.open(name)
      await fleet.visit(user, await fleet.server())
      assert.deepEqual([store.counter('n').value, store.statistics().cells], [12, 1])
    }
  },

  async 'counts all writes when a phone starts from an old copy of its disk'(fleet) {
    const start = async (disk: Disk, isOnline: boolean): Promise<void> => {
      const user = await fleet.user({ host: 'ann', journal: journalsInMaps(disk) })
      await inRoom(user, (store) => store.counter('n').increment())
      if (isOnline) fleet.dial(user, await fleet.server())
      await fleet.sleep(3_000)
      await user.close()
    }
    const disk: Disk = new Map()
    await start(disk, true)
    await start(disk, false)
    const copy = structuredClone(disk)
    await start(disk, true)
    await start(copy, true)
    assert.equal(await count(await fleet.server()), 4)
  },

  'carries events across servers once and in order': (fleet) => hearEvents(fleet, { events: 20, pauseMs: 70, servers: 2 }),
  'carries a burst of events at one server': (fleet) => hearEvents(fleet, { events: 2_500, pauseMs: 0, servers: 1 }),
  'carries a burst of events across servers': (fleet) => hearEvents(fleet, { events: 2_500, pauseMs: 0, servers: 2 }),

  async 'serves single stores from one open room'(fleet) {
    const stores = ['ann', 'bob'].map((host) => fleet.keep(createStore({ host, net: 'r', time: fleet.clock, now: fleet.now })))
    for (const store of stores) {
      fleet.pipe(store.createStream(), (await (await fleet.server({ polls: true })).open('r')).createStream())
      store.counter('n').increment()
    }
    await fleet.soon(() => stores.every((store) => store.counter('n').value === 2))
  },

  async 'takes one statement for a hundred writes at once, and reads none of them back'(fleet) {
    const [server, user] = [await fleet.server({ polls: true }), await fleet.user()]
    const store = await user.open('r')
    await fleet.dial(user, server).synced()
    takeCalls(server)
    for (let i = 0; i < 100; i += 1) store.register(`v${i}`).write(i)
    await fleet.sleep(1_000)
    assert.deepEqual(takeCalls(server), ['add'])
  }
} satisfies Record<string, Story>
