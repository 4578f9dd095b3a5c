/**
 * Stories of a database that returns from a backup.
 */
import assert from 'node:assert/strict'
import { sharedCluster } from '../cluster.js'
import { add, atNext, broken, direct, elements, groupRoom, inRoom, type Story } from '../fleet.js'

export const restores = {
  async 'refills the log when the same number names another row'(fleet) {
    const server = await fleet.server()
    await add(server, '1')
    const restore = await fleet.backup()
    await add(server, '2')
    await restore()
    await add(await fleet.server(), '3')
    assert.deepEqual([await fleet.newcomer(server), await fleet.stored()], ['1,2,3', '1,2,3'])
  },

  async 'deletes no unread row when a restore comes within a compaction'(fleet) {
    const server = await fleet.server()
    await add(server, '1')
    const restore = await fleet.backup()
    await add(server, '2')
    atNext(server, 'scrub', (send) => restore().then(async () => add(await fleet.server(), '3')).then(send))
    await inRoom(server, (store) => store.compact())
    assert.equal(await fleet.stored(), '1,2,3')
  },

  async 'refills a closed room from a connected user'(fleet) {
    const [server, user] = [await fleet.server({ polls: true, limits: { idleMs: 500 } }), await fleet.user()]
    const restore = await fleet.backup('truncate')
    fleet.dial(user, server)
    await add(user, 'x')
    await fleet.sleep(5_000)
    assert.deepEqual([server.statistics().loaded, user.statistics().loaded], [0, 0])
    await restore()
    await fleet.sleep(3_000)
    assert.equal(await fleet.stored(), 'x')
  },

  async 'refills a room from memory when the outage outlasts idleMs'(fleet) {
    const server = await fleet.server({ polls: true, limits: { idleMs: 3_000 } })
    await add(server, 'x')
    server.detour = broken
    await fleet.sql('truncate log, rooms')
    await fleet.sleep(60_000)
    server.detour = direct
    await fleet.soon(() => server.statistics().loaded === 0)
    assert.equal(await fleet.stored(), 'x')
  },

  async 'writes under no author that a restore has brought back'(fleet) {
    const [server, user] = [await fleet.server(), await fleet.user()]
    const store = await user.open('r')
    const increment = async (by: number): Promise<void> => {
      await inRoom(server, (its) => its.counter('n').increment(by))
      await fleet.visit(user, server)
      await fleet.unload(server)
    }
    await increment(1)
    const restore = await fleet.backup()
    await increment(10)
    await restore()
    await increment(100)
    assert.equal(store.counter('n').value, 111)
  },

  async 'tells no user that it is synced in the middle of pg_restore'(fleet) {
    const [server, user] = [await fleet.server({ polls: true }), await fleet.user()]
    await add(await fleet.server(), 'x')
    const [store, restore] = [await user.open('r'), await fleet.holdFor((await sharedCluster()).dump(fleet.schema))]
    await fleet.sql(`drop schema ${fleet.schema} cascade`)
    await fleet.holdFor(restore('--section=pre-data'))
    const dial = fleet.dial(user, server)
    await fleet.sleep(1_000)
    assert.equal(dial.isSynced, false)
    await assert.rejects(server.exists('r'), /restore/)
    await fleet.holdFor(restore('--section=data', '--section=post-data'))
    await dial.synced()
    assert.equal(store.set('s').has('x'), true)
  },

  async 'loads no empty room when its read has waited for a restore in one transaction'(fleet) {
    const server = await fleet.server()
    await add(await fleet.server(), 'x')
    const restorer = await fleet.holdFor((await sharedCluster()).connect())
    const run = (text: string) => fleet.holdFor(restorer.query(text))
    await run(`begin; set search_path = ${fleet.schema}`)
    for (const table of ['log', 'rooms']) {
      await run(`create table saved (like ${table} including defaults); insert into saved table ${table};
        drop table ${table}; alter table saved rename to ${table}`)
    }
    await run('alter table log add primary key (room, number); alter table rooms add primary key (room)')
    atNext(server, 'read', async (send) => {
      const commit = restorer.query(`do $$ begin for i in 1..500 loop
        exit when exists (select from pg_locks where not granted); perform pg_sleep(0.01);
      end loop; end $$; commit`)
      const [answer] = await Promise.all([send(), fleet.holdFor(commit.then(() => restorer.end()))])
      return answer
    })
    assert.equal(await elements(server).catch(() => elements(server)), 'x')
  },

  async "lets a group's members mend a log that has lost a box"(fleet) {
    const [first, ann, bob] = [await fleet.server(), await fleet.user(), await fleet.user()]
    const [hers, his] = [await ann.open(groupRoom), await bob.open(groupRoom)]
    await fleet.dial(ann, first).synced()
    for (const element of 'xyz') await (hers.set('s').add(element), hers.settled())
    await first.close()
    await fleet.sql('delete from log where number = 1')
    fleet.dial(bob, await fleet.server({ polls: true }))
    await fleet.sleep(1_000)
    assert.equal(his.set('s').size, 2)
    fleet.dial(ann, await fleet.server({ polls: true }))
    await fleet.soon(() => his.set('s').size === 3, 60_000)
  }
} satisfies Record<string, Story>
