/**
 * The option `group` fails closed: no other option, host or start makes a group send in clear.
 */
import test from 'tape'
import { createBus, createFlood, createGossip, createStore, link, type StoreOptions } from '../../../index.js'
import { gossip } from '../../../addons/entries/secret-stack.js'
import { ClientServer } from '../../../addons/client/server/server.js'
import { budget } from '../../../addons/entries/kinds.js'
import * as browser from '../../../addons/entries/browser.js'
import { createBus as createNodeBus, createNode } from '../../../addons/entries/node.js'
import { createKeys, signed } from '../../../addons/entries/signed.js'
import { Chance, Shelf } from '../../../addons/entries/sim.js'
import { storeAt } from '../../support/stores.js'
import { thrown } from '../../support/thrown.js'
import { Club } from './groups.js'

const aboutGroup = /ERR_OPTION: .*group/

test('throws when an option beside the group would weaken or contradict it', async (t) => {
  const club = await Club.open()
  const others: Partial<StoreOptions>[] = [
    { net: 'lab' },
    { net: club.group.room },
    { key: 'sixteen bytes or more' },
    { audit: true },
    { roomDigest: 'cells' },
    { signed: await signed({ keys: await createKeys(), follow: [] }) },
    { generation: 'g00000000000000fb' },
    { expect: 'all' },
    { kinds: [budget] }
  ]
  for (const options of others) t.throws(() => club.member('ann', options), aboutGroup, Object.keys(options).join())
})

test('throws when the group is undefined or null', (t) => {
  for (
    const create of [createStore, createGossip, createBus, createFlood, browser.createStore] as ((options: object) => unknown)[]
  ) {
    for (const group of [undefined, null]) t.throws(() => create({ host: 'ann', group }), aboutGroup)
  }
  t.end()
})

test('throws when the group is inherited, which a copy of the options would lose', async (t) => {
  const { group } = await Club.open()
  const all = [createStore, createGossip, createBus, createFlood, browser.createStore] as ((options: object) => unknown)[]
  for (const create of all) t.throws(() => create(Object.assign(Object.create({ group }) as object, { host: 'ann' })), aboutGroup)
})

test('throws in all that sends beside the streams of a store', async (t) => {
  const club = await Club.open()
  const options = { host: 'ann', group: club.group }
  for (const create of [createNode, browser.createNode, browser.createFullNode] as ((options: object) => unknown)[]) {
    t.throws(() => create(options), aboutGroup)
  }
  t.throws(() => browser.createTab(() => ({} as never), options), aboutGroup)
  t.throws(() => createNodeBus({ ...options, connect: [] } as never), aboutGroup)
  t.throws(() => gossip({ net: 'lab', follow: 'all', group: club.group } as never), aboutGroup)
  t.throws(() => new ClientServer(club.member('ann'), {} as never, undefined), aboutGroup)
})

test('rejects the calls that need audits, instead of waiting for ever', async (t) => {
  const ann = (await Club.open()).member('ann')
  for (const call of [ann.prove('n'), ann.counter('n').read({ peers: 1 })]) t.match(await call.then(String, String), aboutGroup)
})

test('works in the small store of a page', async (t) => {
  const { clock, group } = await Club.open()
  const [ann, bob] = ['ann', 'bob'].map((host) => {
    return browser.createStore({ host, group, parts: { access: browser.access }, time: clock, now: clock.date })
  }) as [ReturnType<typeof browser.createStore>, ReturnType<typeof browser.createStore>]
  link(ann, bob)
  ann.counter('n').increment()
  clock.run(5_000)
  t.deepEqual([bob.counter('n').value, bob.coherent], [1, true])
})

test("refuses a group's journal without a group, and opens it with any group", async (t) => {
  const [club, next] = [await Club.open(), await Club.open('next')]
  const { clock } = club
  for (const wasPlain of [false, true]) {
    const shelf = new Shelf(new Chance(1), { durable: 'sync' })
    /** Runs a store until it crashes, and returns its count. */
    const run = (options: Partial<StoreOptions>, amount = 0): number => {
      try {
        const counter = storeAt(clock, 'ann', { ...options, journal: shelf.open(clock) }).counter('n')
        if (amount > 0) counter.increment(amount)
        clock.run(500)
        return counter.value
      } finally {
        shelf.crash()
      }
    }
    run(wasPlain ? {} : { group: club.group }, 5)
    t.equal(run({ group: club.group }), 5)
    for (const options of [{}, { net: club.group.room, key: club.group.ticket }])
      t.equal(thrown(() => run(options)), 'ERR_JOURNAL')
    t.equal(run({ group: next.group }), 5)
  }
})
