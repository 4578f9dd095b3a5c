/**
 * Stories of rooms that are created, listed and dropped.
 */
import assert from 'node:assert/strict'
import { add, atEach, broken, elements, type Story } from '../fleet.js'

export const existence = {
  async 'lists an empty room at all servers from its opening to its drop'(fleet) {
    const [a, b] = [await fleet.server(), await fleet.server()]
    const names = ['"{x},\\', 'B', 'NULL', 'a', "a'; drop table log; --"]
    for (const name of names.toReversed()) await elements(a, name)
    assert.deepEqual([await b.list(), await b.list({ after: 'B', limit: 2 })], [names, ['NULL', 'a']])
    for (const name of [...names, 'b', '', '\0']) assert.equal(await b.exists(name), names.includes(name))
    await b.drop('a')
    assert.deepEqual([await a.exists('a'), (await a.list()).length], [false, 4])
    await elements(a, 'a')
    assert.equal(await b.exists('a'), true)
  },

  async 'lets a stream create createdMax rooms, and use any number of stored ones'(fleet) {
    const [a, b, user] = [await fleet.server(), await fleet.server({ limits: { createdMax: 2 } }), await fleet.user()]
    const stored = ['old1', 'old2', 'old3']
    for (const name of stored) await add(a, 'x', name)
    fleet.dial(user, b)
    for (const name of ['old1', 'new1', 'new2', 'new3', 'old2', 'old3']) {
      await add(user, 'y', name)
      await fleet.sleep(1_000)
    }
    assert.deepEqual([await a.list(), await elements(a, 'old3')], [['new1', 'new2', ...stored], 'x,y'])
  },

  async 'rejects an opening whose room cannot be created'(fleet) {
    const server = await fleet.server()
    atEach(server, 'create_room', broken)
    await assert.rejects(server.open('r'), { code: 'ERR_DISK' })
    assert.equal(server.statistics().held, 0)
  },

  async "keeps another server's write when a new room closes empty"(fleet) {
    const [a, b] = [await fleet.server(), await fleet.server()]
    await fleet.newcomer(b)
    assert.deepEqual([b.statistics().loaded, await b.list()], [1, []])
    await add(a, 'x')
    await fleet.unload(b)
    assert.equal(await fleet.stored(), 'x')
  },

  async 'closes an open room when another server drops it'(fleet) {
    const [a, b] = [await fleet.server(), await fleet.server({ polls: true })]
    const store = await b.open('r')
    await add(b, 'x')
    await a.drop('r')
    await fleet.sleep(1_000)
    assert.throws(() => store.set('s').add('y'), { code: 'ERR_CLOSED' })
    assert.deepEqual([await a.exists('r'), await elements(b)], [false, ''])
  },

  async 'loads an unused room anew, without an error, when another server has dropped it'(fleet) {
    const [a, b] = [await fleet.server(), await fleet.server({ polls: true })]
    await add(b, 'old')
    await a.drop('r')
    await add(a, 'new')
    await fleet.sleep(3_000)
    assert.deepEqual([await fleet.newcomer(b), b.errors], ['new', []])
  },

  async 'confirms no write to a room that was dropped before the poll'(fleet) {
    const [a, b] = [await fleet.server(), await fleet.server()]
    for (const isEmpty of [true, false]) {
      const store = await b.open('r')
      if (!isEmpty) await add(b, 'old')
      await a.drop('r')
      store.set('s').add('new')
      await Promise.all([assert.rejects(store.settled({ disk: true })), assert.rejects(store.compact())])
      assert.equal(await fleet.stored(), '')
    }
  }
} satisfies Record<string, Story>
