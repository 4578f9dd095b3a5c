/**
 * Stories of names that expire, and of wrong clocks.
 */
import assert from 'node:assert/strict'
import pull from 'pull-stream'
import type { Store } from '../../../../index.js'
import { modes } from '../../../promises/world/modes.js'
import { hour, minute } from '../../../promises/world/time.js'
import { add, allModes, atEach, atNext, broken, count, direct, elements, groupRoom, inRoom } from '../fleet.js'
import type { Fleet, Server, Story } from '../fleet.js'

async function addUntil(server: Server, element: string, expire: number): Promise<void> {
  await inRoom(server, (store) => store.set('s').add(element, { expire }))
}

async function playWrongClock(fleet: Fleet, isMended: boolean): Promise<void> {
  let aheadMs = 0
  const [a, b] = [await fleet.server(), await fleet.server({ now: () => fleet.now() + aheadMs })]
  await addUntil(a, 'paid', fleet.now() + 24 * hour)
  const store = await b.open('r')
  aheadMs = 48 * hour
  await fleet.sleep(3 * minute)
  assert.equal(store.statistics().cells, 0, 'the wrong clock has dropped the value from memory')
  if (isMended) aheadMs = 0
  await b.close().catch(() => {})
  assert.equal(await fleet.stored(), 'paid')
}

/** A server holds a name without an expiry. While it is away, the name gets its first expiry, and ends. */
async function playAbsence(fleet: Fleet, isCompacted: boolean): Promise<void> {
  const [a, away] = [await fleet.server(), await fleet.server()]
  await add(away, 'old')
  await addUntil(a, 'last', fleet.now() + hour)
  fleet.jumpedMs += 3 * hour
  if (isCompacted) await inRoom(a, (store) => store.compact())
  await add(away, 'new')
  assert.deepEqual([await elements(away), await fleet.stored()], ['new', 'new'])
}

/** A user counts offline. A server keeps the counter alive for an hour, from `pauseMs` on, and then another loads the room. */
async function playLateCounts(fleet: Fleet, pauseMs: number, isCompacted: boolean): Promise<number> {
  const [server, user] = [await fleet.server(), await fleet.user()]
  const expiring = () => ({ expire: fleet.now() + 20 * minute })
  await inRoom(user, (store) => store.counter('n').increment(100, expiring()))
  await fleet.visit(user, server)
  const own = await user.open('r')
  own.counter('n').increment(20, expiring())
  let unsent = ''
  await own.exportTo(pull.drain((text: string | Uint8Array) => void (unsent += String(text))))
  fleet.jumpedMs += pauseMs
  for (let i = 0; i < 4; i += 1) {
    await inRoom(server, (store) => store.counter('n').increment(1, expiring()))
    fleet.jumpedMs += 15 * minute
  }
  if (isCompacted) await inRoom(server, (store) => store.compact())
  const next = await fleet.server()
  await (await next.open('r')).importFrom(unsent)
  return count(next)
}

/** The counter `first` begins each use without an expiry, so its cells do not tell their use. */
async function playTwoUses(fleet: Fleet, start: () => Promise<Server>, room: string): Promise<void> {
  const use = (store: Pick<Store, 'counter'>, amount: number): void => {
    store.counter('first').increment(amount)
    for (const name of ['first', 'n']) store.counter(name).increment(amount, { expire: fleet.now() + minute })
  }
  const counts = (store: Pick<Store, 'counter'>): number[] => ['first', 'n'].map((name) => store.counter(name).value)
  const [a, b] = [await start(), await start()]
  await inRoom(a, (store) => use(store, 10), room)
  fleet.jumpedMs += 3 * hour
  const store = await b.open(room)
  atNext(b, 'add', broken)
  use(store, 1)
  await fleet.sleep(2_000)
  assert.deepEqual([counts(store), await inRoom(await start(), counts, room)], [[2, 1], [2, 1]])
}

/** Begins the second use of a set whose first lasts a minute, and waits until the server has dropped the first. */
async function dropFirstUse(fleet: Fleet, server: Server): Promise<void> {
  await fleet.sleep(2 * minute)
  await addUntil(server, 'new', fleet.now() + 9 * hour)
  await fleet.sleep(31.2 * minute)
}

export const expiry = {
  async 'removes an expired value from the table at the next load'(fleet) {
    const server = await fleet.server()
    await addUntil(server, 'hush', fleet.now() + minute)
    await fleet.unload(server)
    fleet.jumpedMs += hour
    await elements(server)
    await fleet.unload(server)
    assert.equal(await fleet.logHas('hush'), false)
  },

  async 'loads an old line whose name a later row has extended'(fleet) {
    const server = await fleet.server()
    await addUntil(server, 'x', fleet.now() + minute)
    await addUntil(server, 'y', fleet.now() + 9 * hour)
    fleet.jumpedMs += 3 * hour
    assert.equal(await fleet.stored(), 'x,y')
  },

  'keeps two uses of a name apart, also when it reads the log again': (fleet) => playTwoUses(fleet, () => fleet.server(), 'r'),
  "keeps two uses of a name apart when it reads the log again as a group's member": (fleet) =>
    playTwoUses(fleet, () => fleet.server({ options: (name) => modes.group.optionsOf('pub', 'user', name) }), groupRoom),

  async 'removes an ended use from the table while its name lives on'(fleet) {
    const server = await fleet.server()
    const store = await server.open('r')
    store.set('s').add('hush', { expire: fleet.now() + minute })
    await dropFirstUse(fleet, server)
    await store.compact()
    assert.deepEqual([await fleet.logHas('hush'), await fleet.stored()], [false, 'new'])
  },

  async 'removes the old uses of a name from the table although that name keeps starting again'(fleet) {
    const server = await fleet.server()
    const store = await server.open('r')
    for (let use = 0; use < 9; use += 1) {
      await addUntil(server, use === 0 ? 'hush' : `${use}`, fleet.now() + minute)
      await fleet.sleep(4 * minute)
    }
    await store.compact()
    assert.equal(await fleet.logHas('hush'), false)
  },

  async 'shows what a load shows when a user brings back a use that only the table still has'(fleet) {
    // After a gap in its polls, a server would read the whole log anyway.
    const [server, user] = [
      await fleet.server({ polls: true, pollMs: 5_000, unusedMs: 5_000, staleMs: 90_000 }),
      await fleet.user()
    ]
    const store = await server.open('r')
    await addUntil(server, 'cleared', fleet.now() + minute)
    const own = await user.open('r')
    await fleet.visit(user, server)
    own.set('s').add('late', { expire: fleet.now() + 9 * hour })
    assert.equal(await elements(user), 'cleared,late')
    store.set('s').clear()
    await dropFirstUse(fleet, server)
    assert.deepEqual([store.statistics().cells, await fleet.logHas('},{},')], [1, true], 'only the table has the clear')
    await fleet.visit(user, server)
    assert.deepEqual([await elements(user), await elements(server), await fleet.stored()], ['late,new', 'late,new', 'late,new'])
  },

  async 'keeps a deletion when its name is extended'(fleet) {
    const [a, b] = [await fleet.server(), await fleet.server()]
    await inRoom(a, (store) => store.counter('n').increment(10, { expire: fleet.now() + minute }))
    await inRoom(b, (store) => store.delete({ kind: 'counter', name: 'n' }))
    await inRoom(a, (store) => store.counter('n').increment(1, { expire: fleet.now() + 9 * hour }))
    fleet.jumpedMs += 3 * hour
    assert.equal(await count(await fleet.server()), 1)
  },

  async 'loads extended values and no expired ones, in each mode'(fleet) {
    for (const name of allModes) {
      const [server, user] = [await fleet.server(), await fleet.user()]
      atEach(server, 'scrub', broken)
      for (const [value, ms] of [['first', minute], ['second', hour]] as const) {
        await inRoom(user, (store) => {
          store.register('ends').write(value, { expire: fleet.now() + ms })
          store.register('lasts').write(value, { expire: fleet.now() + 999 * ms })
        }, name)
        await fleet.visit(user, server)
      }
      fleet.jumpedMs += 72 * hour
      const reader = await fleet.user()
      const store = await reader.open(name)
      await fleet.visit(reader, await fleet.server())
      assert.deepEqual([store.register('ends').value, store.register('lasts').value], [undefined, 'second'], name)
    }
  },

  'accepts late counts of a sliding expiry after a load': async (fleet) =>
    assert.equal(await playLateCounts(fleet, 0, false), 124),
  'accepts late counts of a sliding expiry after a compaction': async (fleet) =>
    assert.equal(await playLateCounts(fleet, 0, true), 124),
  'adds no late counts to the next use of a name after a load': async (fleet) =>
    assert.equal(await playLateCounts(fleet, 25 * minute, false), 4),

  'brings no ended name back after an absence': (fleet) => playAbsence(fleet, false),
  'brings no ended name back after an absence and a compaction': (fleet) => playAbsence(fleet, true),

  async 'stores no ended count when an open store writes after a suspension'(fleet) {
    const [a, suspended] = [await fleet.server(), await fleet.server()]
    const store = await suspended.open('r')
    await inRoom(suspended, (its) => its.counter('n').increment(10))
    await inRoom(a, (its) => its.counter('n').increment(1, { expire: fleet.now() + hour }))
    fleet.jumpedMs += 3 * hour
    store.counter('n').increment()
    await assert.rejects(store.settled({ disk: true }), { code: 'ERR_CLOSED' })
    assert.equal(await count(suspended), 0)
  },

  async 'keeps open rooms and unstored writes through a long outage of the database'(fleet) {
    const servers = [await fleet.server({ polls: true }), await fleet.server({ polls: true })]
    const stores = await Promise.all(servers.map((server) => server.open('r')))
    stores[0]?.counter('n').increment(1, { expire: fleet.now() + 9 * hour })
    await fleet.sleep(1_000)
    for (const server of servers) server.detour = broken
    for (const store of stores) store.counter('n').increment()
    await fleet.sleep(6_000)
    fleet.jumpedMs += hour
    for (const server of servers) server.detour = direct
    await fleet.soon(() => stores.every((store) => store.counter('n').value === 3))
  },

  "loses nothing when a server's clock jumps ahead, and the server closes": (fleet) => playWrongClock(fleet, false),
  "loses nothing when a server's clock is mended before it closes": (fleet) => playWrongClock(fleet, true),

  async 'serves no user while its clock is wrong, and all values afterwards'(fleet) {
    let aheadMs = 10_000
    const server = await fleet.server({ polls: true, now: () => fleet.now() + aheadMs })
    await addUntil(server, 'paid', fleet.now() + hour)
    await assert.rejects(fleet.server({ now: () => fleet.now() - 16_000 }), /check both clocks/)
    aheadMs = 48 * hour
    await fleet.sleep(2.5 * minute)
    assert.match(String(server.fault), /check both clocks/)
    aheadMs = 0
    await fleet.sleep(1_000)
    assert.equal(await fleet.newcomer(server), 'paid')
  }
} satisfies Record<string, Story>
