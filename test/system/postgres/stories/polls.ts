/**
 * Stories of polls, and of servers that lose their database.
 */
import assert from 'node:assert/strict'
import { format } from 'node:util'
import { createStore } from '../../../../index.js'
import { add, atEach, atNext, broken, direct, elements, takeCalls, type Story } from '../fleet.js'

export const polls = {
  async 'finds a row whose early transaction commits late'(fleet) {
    const [a, b] = [await fleet.server(), await fleet.server({ polls: true })]
    const store = await b.open('r')
    await add(a, 'x', 'model')
    await fleet.sql("begin; select append('r', 0, '', 0, 'late', body, 'add', null) from log")
    await add(a, 'y', 'other')
    await fleet.sleep(1_000)
    await fleet.sql('commit')
    await fleet.soon(() => store.set('s').has('x'))
  },

  async 'traces the polls that find changes or fail, and no value'(fleet) {
    const lines: string[] = []
    const server = await fleet.server({ polls: true, debug: (...words) => lines.push(format(...words)) })
    await add(await fleet.server(), 'hush', 'lunch')
    await fleet.sleep(10_000)
    assert.equal(lines.length, 1)
    assert.match(lines.join(), /poll.*lunch/)
    server.detour = broken
    await fleet.soon(() => /poll.*cut/.test(lines.join()))
    assert.doesNotMatch(lines.join(), /hush/)
  },

  async 'reports each row once while a long transaction is open'(fleet) {
    const [a, b] = [await fleet.server(), await fleet.server({ polls: true })]
    const [from, to] = [await a.open('r'), await b.open('r')]
    await fleet.sql('begin isolation level repeatable read; select pg_current_xact_id()')
    for (let i = 0; i < 200; i += 1) await (from.counter('n').increment(), from.settled({ disk: true }))
    await fleet.soon(() => to.counter('n').value === 200)
    const { snapshot } = await b.tables.poll(null, fleet.now())
    assert.deepEqual((await b.tables.poll(snapshot, fleet.now())).heads, [])
  },

  async 'reads only the changed room when one poll has failed'(fleet) {
    const [a, b] = [await fleet.server(), await fleet.server({ polls: true })]
    const [store] = await Promise.all([b.open('r'), b.open('other'), b.open('third')])
    takeCalls(b)
    atNext(b, 'poll', broken)
    await add(a, 'x')
    await fleet.sleep(2_000)
    assert.deepEqual([takeCalls(b), store.set('s').values(), b.errors.length, b.fault], [['read'], ['x'], 1, null])
  },

  async 'sends users away after five seconds without a poll, and serves again afterwards'(fleet) {
    const [server, user] = [await fleet.server({ polls: true }), await fleet.user()]
    const dial = fleet.dial(user, server)
    await add(server, 'x')
    await fleet.sleep(1_000)
    atNext(server, 'poll', (send) => fleet.sleep(9_000).then(() => broken(send, 'poll')))
    await fleet.sleep(4_500)
    assert.equal(dial.isSynced, true)
    await fleet.sleep(600)
    assert.equal(!dial.isSynced && server.fault !== null, true)
    assert.throws(() => server.createStream({ allow: true }), { code: 'ERR_PEERS' })
    await assert.rejects(server.open('other'), { code: 'ERR_DISK' })
    await fleet.soon(() => server.fault === null)
    assert.equal(await fleet.newcomer(server), 'x')
  },

  async 'leaves no single store coherent at a server without polls'(fleet) {
    const server = await fleet.server({ polls: true })
    const room = await server.open('r')
    const store = fleet.keep(createStore({ host: 'ann', net: 'r', expect: ['pub'], time: fleet.clock, now: fleet.now }))
    const dial = (): unknown => fleet.pipe(store.on('error', () => {}).createStream(), room.createStream())
    dial()
    await fleet.soon(() => store.coherent)
    atEach(server, 'poll', broken)
    await add(await fleet.server(), 'x')
    await fleet.soon(() => !store.coherent, 5_500)
    dial()
    await fleet.sleep(3_000)
    assert.ok(!store.coherent, 'a new stream makes it coherent without the write')
    server.detour = direct
    await fleet.sleep(2_000)
    dial()
    await fleet.soon(() => store.coherent && store.set('s').has('x'))
  },

  async 'tells no user that it is synced when reads fail and polls work'(fleet) {
    const [a, b, user] = [await fleet.server(), await fleet.server({ polls: true }), await fleet.user()]
    const [store, dial] = [await user.open('r'), fleet.dial(user, b)]
    await dial.synced()
    atEach(b, 'read', broken)
    await add(a, 'x')
    await fleet.sleep(3_000)
    assert.equal(dial.isSynced, false)
    b.detour = direct
    await fleet.soon(() => dial.isSynced, 60_000)
    assert.equal(store.set('s').has('x'), true)
  },

  async 'polls every two seconds without users, and unloads a room that only others use'(fleet) {
    const [a, b] = [await fleet.server(), await fleet.server({ polls: true })]
    await elements(b)
    await fleet.sleep(1_000)
    takeCalls(b)
    for (let i = 0; i < 10; i += 1) await add(a, `${i}`).then(() => fleet.sleep(4_000))
    assert.deepEqual([b.calls.length, takeCalls(b), b.statistics().loaded], [21, ['close_room'], 0])
  },

  async 'ends a stream with more than 16 unanswered lists'(fleet) {
    const { loader } = await fleet.server()
    const [asker, answers] = [{}, [] as string[]]
    const ask = (): void => loader.compare(asker, ['r'], ['other'], '!', (answer) => answers.push(answer))
    for (let i = 0; i < 16; i += 1) ask()
    assert.throws(ask, { code: 'ERR_FRAME' })
    await fleet.soon(() => answers.length === 16)
    ask()
  }
} satisfies Record<string, Story>
