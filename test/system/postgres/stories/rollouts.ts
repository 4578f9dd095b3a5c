/**
 * Stories of servers whose options differ.
 */
import assert from 'node:assert/strict'
import { distinct } from '../../../../addons/entries/kinds.js'
import type { RoomOptions } from '../../../../addons/entries/rooms.js'
import { followGraph, signed } from '../../../../addons/entries/signed.js'
import { hour } from '../../../promises/world/time.js'
import { person } from '../../../addons/signed/hosts.js'
import { add, atNext, elements, inRoom, type Fleet, type Story } from '../fleet.js'

const ann = person('ann').id

async function storeAnnsWrite(fleet: Fleet): Promise<void> {
  const user = await fleet.user({ host: 'ann' })
  await add(user, 'x', 'signed')
  await fleet.visit(user, await fleet.server())
}

async function openFollowing(fleet: Fleet, follow: (typeof ann)[]) {
  const follows = await signed({ keys: person('pub').keys, device: 'one', follow })
  return { follows, store: await (await fleet.server({ polls: true, options: () => ({ signed: follows }) })).open('signed') }
}

export const rollouts = {
  async 'keeps the lines of an identity that is missing from the list through all compactions'(fleet) {
    await storeAnnsWrite(fleet)
    const { store } = await openFollowing(fleet, [])
    for (const days of [0, 8]) {
      fleet.jumpedMs += days * 24 * hour
      await store.compact()
      assert.equal(await fleet.newcomer(await fleet.server(), 'signed'), 'x')
    }
  },

  async 'frees the lines of an identity that is missing from the list when it is pruned'(fleet) {
    await storeAnnsWrite(fleet)
    const listing = await openFollowing(fleet, [ann])
    assert.deepEqual(listing.follows.prune(), [])
    const { store, follows } = await openFollowing(fleet, [])
    assert.deepEqual([follows.prune(), follows.prune()], [[ann], []])
    await store.settled({ disk: true })
    await fleet.soon(() => listing.store.set('s').size === 0)
    for (const days of [0, 8]) {
      fleet.jumpedMs += days * 24 * hour
      await store.compact()
    }
    follows.follow(ann)
    await store.settled({ disk: true })
    assert.equal((await openFollowing(fleet, [ann])).store.set('s').size, 0)
  },

  async 'keeps the lines of a blocked identity for a week of compactions'(fleet) {
    await storeAnnsWrite(fleet)
    for (const [days, size] of [[6.9, 1], [7.1, 0]] as const) {
      const { store, follows } = await openFollowing(fleet, [ann])
      follows.block(ann)
      await store.settled({ disk: true })
      await store.compact()
      fleet.jumpedMs += days * 24 * hour
      await store.compact()
      follows.follow(ann)
      await store.settled({ disk: true })
      assert.equal((await openFollowing(fleet, [ann])).store.set('s').size, size)
    }
  },

  async 'applies the block and the follow of another server in a loaded room'(fleet) {
    await storeAnnsWrite(fleet)
    const [first, second] = [await openFollowing(fleet, [ann]), await openFollowing(fleet, [ann])]
    for (const [call, size] of [['block', 0], ['follow', 1]] as const) {
      first.follows[call](ann)
      await first.store.settled({ disk: true })
      await fleet.soon(() => second.store.set('s').size === size)
    }
  },

  async 'keeps the lines of an identity that one server blocks in a loaded room'(fleet) {
    await storeAnnsWrite(fleet)
    const { store, follows } = await openFollowing(fleet, [ann])
    follows.block(ann)
    await store.compact()
    const other = await openFollowing(fleet, [ann])
    assert.deepEqual([store.set('s').size, other.store.set('s').size], [0, 0])
    other.follows.follow(ann)
    await other.store.settled({ disk: true })
    assert.equal(await fleet.newcomer(await fleet.server(), 'signed'), 'x')
  },

  async 'keeps a follow through compactions and restarts, until a list takes it over'(fleet) {
    await storeAnnsWrite(fleet)
    const { store, follows } = await openFollowing(fleet, [])
    follows.follow(ann)
    await store.settled({ disk: true })
    for (const [list, size] of [[[], 1], [[], 1], [[ann], 1], [[], 0]] as const) {
      const next = (await openFollowing(fleet, [...list])).store
      assert.equal(next.set('s').size, size)
      await next.compact()
      await next.settled({ disk: true })
    }
  },

  async "keeps a block when another server's list takes the earlier follow over at that moment"(fleet) {
    await storeAnnsWrite(fleet)
    const caller = await openFollowing(fleet, [])
    caller.follows.follow(ann)
    await caller.store.settled({ disk: true })
    const follows = await signed({ keys: person('pub').keys, device: 'one', follow: [ann] })
    const listing = await fleet.server({ polls: true, options: () => ({ signed: follows }) })
    atNext(listing, 'add', async (send) => {
      caller.follows.block(ann)
      await caller.store.settled({ disk: true })
      return send()
    })
    const store = await listing.open('signed')
    await fleet.sleep(2_000)
    const stores = [caller.store, store, (await openFollowing(fleet, [ann])).store]
    assert.deepEqual(stores.map((one) => one.set('s').size), [0, 0, 0])
  },

  async 'keeps the lines of an identity that another server has followed since the load'(fleet) {
    await storeAnnsWrite(fleet)
    for (const list of [[], [ann]]) {
      const caller = await openFollowing(fleet, list)
      caller.follows.block(ann)
      await caller.store.settled({ disk: true })
      const { store } = await openFollowing(fleet, list)
      caller.follows.follow(ann)
      await caller.store.settled({ disk: true })
      await caller.store.gossip.close()
      for (const days of [0, 8]) {
        fleet.jumpedMs += days * 24 * hour
        await store.compact()
      }
      assert.equal((await openFollowing(fleet, list)).store.set('s').size, 1)
    }
  },

  async 'ends a block at a server that has loaded the room before that block'(fleet) {
    await storeAnnsWrite(fleet)
    const [first, second] = [await openFollowing(fleet, [ann]), await openFollowing(fleet, [ann])]
    for (const [{ store, follows }, call] of [[first, 'block'], [second, 'follow']] as const) {
      follows[call](ann)
      await store.settled({ disk: true })
    }
    assert.equal((await openFollowing(fleet, [ann])).store.set('s').size, 1)
  },

  async 'keeps a block when a server that has followed that identity earlier loads the room again'(fleet) {
    await storeAnnsWrite(fleet)
    const follows = await signed({ keys: person('pub').keys, device: 'one', follow: [] })
    const server = await fleet.server({ polls: true, options: () => ({ signed: follows }) })
    const sizeAfterLoad = async (call = (): void => {}): Promise<number> => {
      const store = await server.open('signed')
      const { size } = store.set('s')
      call()
      await store.close()
      server.review('signed')
      return size
    }
    await sizeAfterLoad(() => follows.follow(ann))
    assert.equal(await sizeAfterLoad(), 1)
    const other = await openFollowing(fleet, [])
    other.follows.block(ann)
    await other.store.settled({ disk: true })
    assert.deepEqual([await sizeAfterLoad(), (await openFollowing(fleet, [])).store.set('s').size], [0, 0])
  },

  async 'reads the stored lines of an identity when it begins to follow it'(fleet) {
    await storeAnnsWrite(fleet)
    const { store, follows } = await openFollowing(fleet, [])
    for (let i = 0; i < 2; i += 1) {
      assert.equal(store.set('s').size, 0)
      follows.follow(ann)
      await fleet.soon(() => store.set('s').has('x'))
      follows.block(ann)
      await fleet.sleep(100)
    }
  },

  async 'refuses a follow graph, whose load would lack the follows and the strays'(fleet) {
    await storeAnnsWrite(fleet)
    const options = async () => ({ signed: await signed({ keys: person('pub').keys, follow: followGraph() }) })
    await assert.rejects((await fleet.server({ options })).open('signed'), { code: 'ERR_OPTION', message: /follow graph/ })
    assert.equal(await fleet.newcomer(await fleet.server(), 'signed'), 'x')
  },

  async 'keeps all values when a server without their kind, and with small quotas, compacts'(fleet) {
    const start = () => fleet.server({ options: () => ({ kinds: [distinct] }) })
    await inRoom(
      await start(),
      (store) => ['a', 'b', 'c'].map((one) => [store.use(distinct, 'd').add(one), store.set('s').add(one)])
    )
    await inRoom(
      await fleet.server({ options: () => ({ limits: { cellsMax: 1, unknownBytesMax: 1 } }) }),
      (store) => store.compact()
    )
    assert.deepEqual(await inRoom(await start(), (store) => [store.use(distinct, 'd').value, store.set('s').size]), [3, 3])
  },

  async 'fails a room with a value over its limits, until its options allow it'(fleet) {
    const roomy = { limits: { bodyBytesMax: 30_000 } }
    let options: RoomOptions = {}
    const [a, b] = [await fleet.server({ options: () => roomy }), await fleet.server({ polls: true, options: () => options })]
    const user = await fleet.user({ options: () => roomy })
    const [store, held, dial] = [await user.open('r'), await b.open('r'), fleet.dial(user, b)]
    await dial.synced()
    await inRoom(a, (its) => its.register('v').write('v'.repeat(20_000)))
    await add(a, 'x')
    await fleet.sleep(3_000)
    assert.equal(dial.isSynced, false)
    assert.match(String(b.errors[0]), /ERR_JOURNAL.*register "v"/)
    assert.throws(() => held.set('s').add('y'), { code: 'ERR_CLOSED' })
    await assert.rejects(b.open('r'), { code: 'ERR_JOURNAL' })
    options = roomy
    await fleet.soon(() => store.set('s').has('x'), 60_000)
  },

  async 'refuses a room under another mode, other keys or another signed net'(fleet) {
    await add(await fleet.server(), 'x', 'signed')
    const as = (label: string) => signed({ keys: person(label).keys, follow: 'all' })
    for (const options of [{}, { signed: await as('other') }, { signed: await as('pub'), net: 'other' }]) {
      await assert.rejects((await fleet.server({ options: () => options })).open('signed'), { code: 'ERR_JOURNAL' })
    }
    assert.equal(await elements(await fleet.server({ options: async () => ({ signed: await as('pub') }) }), 'signed'), 'x')
  },

  async 'fails only its room, and changes nothing, when a row is damaged'(fleet) {
    await add(await fleet.server(), 'x')
    const server = await fleet.server()
    for (const body of ["replace(body, 'pub~', '')", "replace(body, 'runs', 'other')", 'left(body, 30)', "'null'", "''"]) {
      const before = await fleet.sql(`update log set body = ${body} returning *`)
      await assert.rejects(server.open('r'), { code: 'ERR_JOURNAL' })
      assert.deepEqual([await elements(server, 'other'), await fleet.sql('table log')], ['', before])
    }
  },

  async 'stops serving when a newer version upgrades the schema'(fleet) {
    const server = await fleet.server({ polls: true })
    await fleet.sql('update schema_version set number = 2')
    await fleet.sleep(5_100)
    assert.match(String(server.fault), /ERR_JOURNAL.*version 2/)
    assert.throws(() => server.createStream({ allow: true }), { code: 'ERR_PEERS' })
    await assert.rejects(fleet.server(), { code: 'ERR_JOURNAL' })
  }
} satisfies Record<string, Story>
