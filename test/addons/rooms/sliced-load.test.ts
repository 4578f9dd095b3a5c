/**
 * Tests that a room's journal loads in slices, with the result of a load in one turn.
 */
import { MemoryLevel } from 'memory-level'
import test from 'tape'
import { createStore } from '../../../index.js'
import { sliceSteps } from '../../../lib/base/slices.js'
import type { Time } from '../../../lib/base/time.js'
import type { Core } from '../../../lib/host/core/core.js'
import { createCore } from '../../../lib/host/core/create.js'
import type { CoreOptions } from '../../../lib/host/core/options.js'
import { openLevel } from '../../../addons/entries/level.js'
import type { Entry, Journal } from '../../../lib/protocol/persistence/journal.js'
import { HostClock, loadStore, type LoadedStore } from '../../../addons/rooms/loaded-store.js'
import { GatedJournal } from '../../../addons/rooms/storage/gated-journal.js'
import { signed } from '../../../addons/entries/signed.js'
import { close, Place, rejected, write } from '../journal/places.js'
import { ann, bob, hostOf, Machine, meet, net } from '../signed/hosts.js'
import { Clock, runPromises } from '../../support/clock.js'
import { slow } from '../../support/slow.js'

const size = 4_000

/** No turn may store more cells than this. */
const cellsMax = sliceSteps / 4

/** The entries of the host `pub`, which holds `count` posts of another host. */
function posts(count: number): Entry[] {
  const cells = Array.from(
    { length: count },
    (_, i): Entry => [`c["register","post/${i}","","ann~1"]`, `[${i + 1},null,[7,"hi"]]`]
  )
  return [['o', '["pub","1"]'], ...cells, ['hann~1', `[${count},[]]`], ['hpub~1', '[0,[],0]']]
}

/** A user's journal, which has only the public methods. It notes its calls. */
function journalOf(entries: Iterable<Entry>, calls: string[] = []): Journal {
  const note = (call: string, done: (error: null) => void): void => {
    calls.push(call)
    queueMicrotask(() => done(null))
  }
  return {
    durable: 'sync',
    doubt: null,
    damaged: false,
    source: null,
    onFault: null,
    load: (each) => {
      for (const [key, value] of entries) each(key, value)
    },
    write: (_, done) => note('write', done),
    rewrite: (done) => note('rewrite', done),
    scrub: (done) => note('scrub', done),
    close: (done) => note('close', done)
  }
}

/** A busy host, whose turns take a second each. */
class Host {
  readonly clock = new Clock()
  readonly cores: Core[] = []
  readonly #time: Time = {
    now: () => this.clock.now(),
    soon: (run) => void this.clock.after(1_000, run),
    after: (ms, run) => this.clock.after(ms, run)
  }
  readonly #hostClock = new HostClock(this.#time, this.clock.date)

  get cells(): number {
    return this.cores.reduce((sum, core) => sum + core.statistics().cells, 0)
  }

  load(journal: Journal, options: Partial<CoreOptions> = { host: 'pub' }): Promise<LoadedStore> {
    const create = (given: CoreOptions): Core => this.cores[this.cores.push(createCore(given)) - 1] as Core
    const all = { ...options, journal, time: this.#time, now: this.clock.date } as CoreOptions
    return loadStore(create, all, { startState: undefined, clock: this.#hostClock })
  }

  /** Runs turns until a promise has settled. Calls `between` before each. */
  async until<Result>(promise: Promise<Result>, between = (): void => {}): Promise<Result> {
    const state = { isOver: false }
    promise.catch(() => {}).finally(() => state.isOver = true).catch(() => {})
    for (await runPromises(); !state.isOver; await runPromises()) {
      between()
      this.clock.run(1_000)
    }
    return promise
  }

  /** The most cells that one turn stores, until a promise has settled. */
  async longestTurn(promise: Promise<unknown>): Promise<number> {
    const counts = [0]
    await this.until(promise, () => counts.push(this.cells))
    counts.push(this.cells)
    return Math.max(...counts.slice(1).map((count, i) => count - (counts[i] as number)))
  }
}

const journals: Record<string, (entries: Entry[]) => Promise<Journal>> = {
  'a file': async (entries) => (await new Place().filled(entries)).open(),
  'a file that waits for the index': async (entries) =>
    new GatedJournal((await new Place().filled(entries)).open(), async () => {}),
  'Level': async (entries) => {
    const db = new MemoryLevel()
    const first = await openLevel(db)
    await write(first, entries)
    await close(first)
    return openLevel(db)
  },
  "a user's own": async (entries) => journalOf(entries)
}

for (const [sort, open] of Object.entries(journals)) {
  test(`stores only some cells in each turn when the journal is ${sort}`, async (t) => {
    const host = new Host()
    const loading = host.load(await open(posts(size)))
    const longest = await host.longestTurn(loading)
    t.ok(longest <= cellsMax, `${longest} cells`)
    const store = createStore({ gossip: (await loading).core })
    t.deepEqual([store.names().length, store.register(`post/${size - 1}`).value], [size, 'hi'])
  })
}

test('shares each turn among all loads, and lets a small room pass the large ones', slow, async (t) => {
  const host = new Host()
  const large = Promise.all([1, 2, 3].map(() => host.load(journalOf(posts(size)))))
  const small = host.load(journalOf(posts(3))).then(() => host.cells)
  t.ok(await host.longestTurn(large) <= cellsMax)
  t.ok(await small < size)
})

test('writes, scrubs and expires nothing until the load has ended', slow, async (t) => {
  const [host, calls] = [new Host(), [] as string[]]
  const expiring: Entry = ['c["counter","soon","","ann~1"]', `[${size + 1},${host.clock.date() + 1},[1,0]]`]
  const removal: Entry = ['c["set","deleted","=x","ann~1"]', null]
  const elements = Array.from(
    { length: size },
    (_, i): Entry => [`c["set","s","=${i}","bob~1"]`, `[${i + 1},null,[${i + 1},{}]]`]
  )
  // A crash has kept the clear, but not the removals of the elements.
  const clear: Entry = ['c["set","s","","bob~1"]', `[${size + 1},null,[0,{"bob~1":${size}},{}]]`]
  const loading = host.load(journalOf([expiring, removal, ...posts(1), ...elements, clear], calls))
  const { core } = await host.until(loading, () => t.deepEqual(calls, []))
  const expired: string[] = []
  createStore({ gossip: core }).on('expire', ({ name }) => expired.push(name))
  for (let turn = 0; turn < 20; turn += 1) await runPromises().then(() => host.clock.run(1_000))
  t.deepEqual([expired, core.statistics().cells], [['soon'], 3])
  t.ok(calls.includes('write') && calls.includes('scrub'))
})

test('closes the journal, and writes nothing, when a late entry is refused', async (t) => {
  const [host, calls] = [new Host(), [] as string[]]
  const loading = host.load(journalOf([...posts(size), ['c["register","bad","","ann~1"]', '[1,null,[-1]]']], calls))
  t.equal(await rejected(host.until(loading)), 'ERR_JOURNAL')
  host.clock.run(3_600_000)
  t.deepEqual(calls, ['close'])
})

/** Ann's journal, with many posts of Bob. */
const signedEntries = (() => {
  const clock = new Clock()
  const [machine, writer] = [new Machine(clock, ann), hostOf(clock, bob)]
  for (let i = 0; i < size / 2; i += 1) writer.register(`post/${i}`).write(i)
  meet(clock, machine.host, writer, 5_000)
  return { entries: machine.backup(), name: machine.host.host }
})()

test('loads a signed room in slices, as the device that wrote it', async (t) => {
  const host = new Host()
  const loading = host.load(journalOf(signedEntries.entries), { signed: await signed({ keys: ann.keys, follow: 'all' }), net })
  t.ok(await host.longestTurn(loading) <= cellsMax)
  t.deepEqual([host.cells, (await loading).core.host], [size / 2, signedEntries.name])
})

test('drops the cells of an identity that is blocked in any turn of the load', slow, async (t) => {
  for (let blockAt = 1, turns = Infinity; blockAt <= turns; blockAt += 1) {
    const [host, me] = [new Host(), await signed({ keys: ann.keys, follow: 'all' })]
    turns = 0
    await host.until(host.load(journalOf(signedEntries.entries), { signed: me, net }), () => {
      if (++turns === blockAt) me.block(bob.id)
    })
    t.equal(host.cells, 0, `turn ${blockAt}`)
  }
})

test('refuses the second room when two loads share one signed()', async (t) => {
  const [host, options] = [new Host(), { signed: await signed({ keys: ann.keys, follow: 'all' }), net }]
  const loads = [1, 2].map(() => rejected(host.load(journalOf(signedEntries.entries), options)))
  t.deepEqual((await host.until(Promise.all(loads))).sort(), ['ERR_OPTION', null])
})
