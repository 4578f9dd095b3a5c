/**
 * Upgrades hosts whose counters and sets expire. The released version cannot read the cells that today's writes for them.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { createStore, type Store, type StoreOptions } from '../../index.js'
import { openJournal } from '../../addons/entries/journal.js'
import type { openGroup } from '../../addons/entries/private.js'
import { Chance } from '../../addons/sim/chance.js'
import { exportOf } from '../addons/journal/renew/folders.js'
import { Fleet, type Host } from '../promises/expiry/fleet.js'
import { sorts, today, type Product, type Sort } from '../promises/expiry/hosts.js'
import { invitations, modes } from '../promises/world/modes.js'
import { hour, minute, second } from '../promises/world/time.js'
import { seedsOf, toldOf } from '../sim/seeds.js'
import { Clock } from '../support/clock.js'
import { forEachRelease, type Project } from '../support/released.js'
import { scratchFolder } from '../support/scratch.js'
import { join as joinStreams, storeAt } from '../support/stores.js'
import { load } from './stored/sample.js'

const orders = ['hub ann bob', 'hub bob ann', 'ann hub bob', 'ann bob hub', 'bob hub ann', 'bob ann hub']

/** The chain hub - ann - bob, whose hosts start with the released version. */
class Chain {
  private constructor(readonly fleet: Fleet) {}

  static async start(project: Project, sort: Sort): Promise<Chain> {
    const old = await load<Product & { openGroup: typeof openGroup }>(project, '.', './node', './rooms', './private')
    const [room = ''] = await modes[sort.mode].rooms(1)
    // A group brings the code of its version into the store.
    const group = sort.mode === 'group' ? await old.openGroup(invitations[0]?.secret ?? '') : undefined
    const createOld = (options: StoreOptions): Store => old.createStore({ ...options, ...options.group && { group } })
    const product = { ...old, createStore: createOld } as Product
    const fleet = new Fleet(sort, room, 1, () => ({ product, aheadMs: 0 }), { hub: [], ann: ['hub'], bob: ['ann'] })
    for (const host of fleet.hosts) await fleet.start(host)
    for (const host of fleet.hosts) fleet.connect(host)
    const chain = new Chain(fleet)
    await chain.atAll(() => {})
    return chain
  }

  /** Unlike `fleet.use`, it does not wait for `ready()`. Returns nothing at a group's pub. */
  async at<T>(host: Host, act: (store: Store) => T): Promise<T[]> {
    const results: T[] = []
    await this.fleet.time.wait(host.running?.use?.((store) => void results.push(act(store))) ?? Promise.resolve(), 2 * minute)
    return results
  }

  async atAll<T>(act: (store: Store) => T): Promise<T[]> {
    const results: T[] = []
    for (const host of this.fleet.hosts) results.push(...await this.at(host, act))
    await this.fleet.time.run(10 * second)
    return results
  }

  /** The host is offline afterwards. */
  async restart(host: Host, product: Product): Promise<void> {
    await this.fleet.leave(host, 'stops')
    host.product = product
    await this.fleet.start(host)
  }

  async upgrade(name: string): Promise<Host> {
    const host = this.fleet.hosts.find((one) => one.name === name) as Host
    await this.restart(host, today)
    this.fleet.connect(host)
    await this.fleet.time.run(10 * second)
    return host
  }

  async stop(): Promise<void> {
    for (const host of this.fleet.hosts) await this.fleet.leave(host, 'stops')
  }
}

function countIn(store: Store, name: string, expire?: number): void {
  store.counter(name).increment(1, { expire })
  store.set(name).add(`${store.host} ${store.now()}`, { expire })
}

function countsOf(store: Store, name: string): number[] {
  return [store.counter(name).value, store.set(name).size]
}

/** A write to one of a few names. Most have an expiry. */
function writeAtRandom(store: Store, chance: Chance): void {
  const [name, kind] = [chance.pick(['a', 'b']), chance.pick(['counter', 'set', 'register'] as const)]
  const expire = store.now() + chance.pick([3, 10]) * minute
  const options = chance.odds(0.85) ? { expire } : {}
  const element = String(chance.whole(0, 5))
  try {
    if (chance.odds(0.08)) store.delete({ kind, name })
    else if (chance.odds(0.05)) store[kind](name).extend(expire)
    else if (kind === 'register') store.register(name).write(element, options)
    else if (kind === 'set') store.set(name)[chance.odds(0.8) ? 'add' : 'delete'](element, options)
    else if (chance.odds(0.1)) store.counter(name).reset()
    else store.counter(name).increment(chance.pick([1, 10, -3]), options)
  } catch (error) {
    if ((error as { code?: string }).code !== 'ERR_EXPIRED') throw error
  }
}

function valuesOf(store: Store): unknown[] {
  return ['a', 'b'].map((name) => [store.counter(name).value, store.set(name).value.toSorted(), store.register(name).value])
}

function expiresSoon(store: Store): boolean {
  const handles = ['a', 'b'].flatMap((name) => [store.counter(name), store.set(name), store.register(name)])
  return handles.some(({ expire }) => typeof expire === 'number' && expire < store.now() + 5 * second)
}

function filesIn(folder: string): Record<string, Buffer> {
  return Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name))]))
}

/** Each write leaves `counts` in the counter and the set "calls". */
const unreadableWrites: { what: string; write: (store: Store) => unknown; counts: number[] }[] = [
  {
    what: 'an expiring counter',
    write: (store) => store.counter('calls').increment(1, { expire: Date.now() + hour }),
    counts: [1, 0]
  },
  { what: 'an expiring set', write: (store) => store.set('calls').add('ann', { expire: Date.now() + hour }), counts: [0, 1] },
  {
    what: 'a compacted set',
    write(store) {
      for (const element of ['ann', 'bob', 'cat']) store.set('calls').add(element)
      store.set('calls').delete('bob')
      return store.compact()
    },
    counts: [0, 2]
  }
]

forEachRelease('expiring values in an upgrade', (project, version) => {
  test(`syncs a set without an expiry with ${version} while many of its elements come and go`, async (t) => {
    const { createStore: createOld } = await load<Product>(project, '.')
    const clock = new Clock()
    const [store, old] = [storeAt(clock, 'new'), createOld({ host: 'old', time: clock, now: () => clock.date() })]
    joinStreams(store.createStream(), old.createStream())
    for (let i = 0; i < 300; i += 1) {
      store.set('s').add(`${i}`)
      if (i !== 100) store.set('s').delete(`${i}`)
      if (i % 50 === 0) clock.run(100)
    }
    clock.run(500)
    t.deepEqual([old.set('s').values(), old.doubts(), store.doubts()], [['100'], [], []])
    t.ok(old.statistics().cells < 250, 'the tombstones before the oldest element are gone')
  })

  for (const sortName of ['stores', 'rooms', 'group'] as const) {
    test(`loses nothing when a chain of the sort "${sortName}" is upgraded from ${version} in any order`, async (t) => {
      for (const order of orders) {
        const chain = await Chain.start(project, sorts[sortName])
        const totals = { lasting: 0, before: 0, during: 0 }
        // Each stage is longer than a host remembers an expired value.
        const work = async (expiring: readonly ('before' | 'during')[]): Promise<void> => {
          for (let i = 0; i < 4; i += 1) {
            await chain.fleet.time.run(12 * minute)
            await chain.atAll((store) => {
              countIn(store, 'lasting')
              for (const name of expiring) countIn(store, name, store.now() + 15 * minute)
              for (const name of ['lasting', ...expiring] as const) totals[name] += 1
            })
          }
        }
        const expectAll = async (name: keyof typeof totals, when: string): Promise<void> => {
          const counts = (await chain.atAll((store) => countsOf(store, name))).flat()
          t.deepEqual(new Set(counts), new Set([totals[name]]), `${order}: "${name}" ${when}`)
        }
        await work(['before'])
        for (const name of order.split(' ')) {
          await chain.upgrade(name)
          await work(['before', 'during'])
          for (const readable of ['lasting', 'before'] as const) await expectAll(readable, `once ${name} is upgraded`)
        }
        await expectAll('during', 'in the end')
        await chain.stop()
      }
    })
  }

  // The first host writes, and the last one expects a host of the release. `coherent` says nothing about other hosts.
  for (const names of [['ann'], ['bob'], ['bob', 'ann']]) {
    test(`is not coherent at ${names.at(-1)} while its peer of ${version} refuses the expiring values of ${names[0]}`, async (t) => {
      const chain = await Chain.start(project, sorts.stores)
      const upgraded: Host[] = []
      for (const name of names) upgraded.push(await chain.upgrade(name))
      const expectCoherent = async (expected: boolean, when: string): Promise<void> => {
        t.deepEqual(await chain.at(upgraded.at(-1) as Host, (store) => store.coherent), [expected], when)
      }
      await expectCoherent(true, 'before the write')
      await chain.at(upgraded[0] as Host, (store) => countIn(store, 'calls', store.now() + 2 * hour))
      for (const ms of [10 * second, hour]) {
        await chain.fleet.time.run(ms)
        await expectCoherent(false, `after another ${ms} ms`)
      }
      for (const host of chain.fleet.hosts) if (!upgraded.includes(host)) await chain.upgrade(host.name)
      await expectCoherent(true, 'once all are upgraded')
      t.deepEqual(await chain.atAll((store) => countsOf(store, 'calls')), [[1, 1], [1, 1], [1, 1]])
      await chain.stop()
    })
  }

  test(`shows the values of ${version} when it opens journals with expired, reset and restarted names`, async (t) => {
    const seeds = seedsOf(60, 5)
    const [before, after]: [unknown[], unknown[]] = [[], []]
    for (const seed of seeds) {
      const [chain, chance] = [await Chain.start(project, sorts.stores), new Chance(seed)]
      const { fleet } = chain
      for (let left = chance.whole(20, 120); left > 0; left -= 1) {
        await fleet.time.run(chance.whole(0, 2 * minute))
        const host = chance.pick(fleet.hosts)
        if (!host.isOnline && chance.odds(0.3)) fleet.connect(host)
        else if (chance.odds(0.05)) await fleet.leave(host, 'is cut off')
        await chain.at(host, (store) => writeAtRandom(store, chance))
      }
      for (const host of fleet.hosts) {
        await chain.restart(host, host.product)
        // A restart takes a second, in which no value may expire.
        while ((await chain.at(host, expiresSoon)).includes(true)) await fleet.time.run(5 * second)
        before.push([seed, await chain.at(host, valuesOf)])
        await chain.restart(host, today)
        after.push([seed, await chain.at(host, valuesOf)])
      }
      await chain.stop()
    }
    t.deepEqual(after, before, toldOf(seeds))
  })

  for (const { what, write, counts } of unreadableWrites) {
    test(`keeps its journal whole when ${version} refuses it and its export for ${what}`, async (t) => {
      const old = await load<{ createStore: typeof createStore; openJournal: typeof openJournal }>(project, '.', './journal')
      const folder = scratchFolder()
      const writer = createStore({ host: 'alpha', journal: await openJournal(folder) })
      writer.counter('lasting').increment(3)
      await write(writer)
      const exported = await exportOf(writer)
      await writer.close()
      const files = filesIn(folder)
      const refusal = await (async () => {
        await using journal = await old.openJournal(folder)
        await old.createStore({ host: 'alpha', journal }).close()
      })().then(() => null, (error: Error & { code?: string }) => error)
      t.equal(refusal?.code, 'ERR_JOURNAL', refusal?.message)
      t.deepEqual(filesIn(folder), files)
      await using reader = createStore({ host: 'alpha', journal: await openJournal(folder) })
      t.deepEqual([reader.counter('lasting').value, countsOf(reader, 'calls')], [3, counts])
      await using importer = old.createStore({ host: 'beta' })
      t.match(await importer.importFrom(exported).then(JSON.stringify, String), /ERR_IMPORT/)
    })
  }
})
