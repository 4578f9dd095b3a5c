/**
 * Plays a random history, takes an image while writes go on, and then starts *twins*: one host from
 * the image, and one without it. twins.test.ts runs this file with all private fields made public.
 */
import { createBus, createGossip, createStore, bigint, type Store } from '../../../../index.js'
import { hiddenIdentitiesOf } from '../../../../lib/host/core/hidden-identities.js'
import { budget, distinct, expiringCounter, expiringRegister, slidingWindow } from '../../../../addons/entries/kinds.js'
import { scanFile } from '../../../../addons/journal/file/read-records.js'
import { inMemory, RecordScan } from '../../../../addons/journal/file/records.js'
import type { Change } from '../../../../lib/protocol/log/change.js'
import { cellKey, nameKey } from '../../../../lib/protocol/persistence/entries.js'
import type { Entry, Journal } from '../../../../lib/protocol/persistence/journal.js'
import { transactionsOf } from '../../../../lib/protocol/persistence/transactions.js'
import type { Replica } from '../../../../lib/protocol/replica/replica.js'
import { records } from '../../../../addons/entries/records.js'
import { followGraph, signed, type FollowGraph } from '../../../../addons/entries/signed.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { link, person } from '../../signed/hosts.js'
import { differences } from './differences.js'
import { Machine } from './machine.js'

/** What may differ between twins, by the reason. */
const mayDiffer = {
  'each start has its own key for hashes; `contentsOf` finds every name': [
    'Log.hashKey',
    'Names.key',
    'NameHashTable.segments',
    'NameHashTable.prefetched',
    'DroppedCells',
    'Names.groups.hash',
    'NameBlock.group.hash',
    'NameBlock.groups.hash'
  ],
  'an image fills the gaps of these columns, and joins the texts; `contentsOf` reads them': [
    'CellBlock.authors',
    'CellBlock.seqs',
    'CellBlock.nexts',
    'CellBlock.parts',
    'CellBlock.expires',
    'NameBlock.groups',
    'NameBlock.twins',
    'NameTexts.strings',
    'NameTexts.packed',
    'NameTexts.starts',
    'NameTexts.written'
  ],
  "after an image, each author's next change counts as a jump, which only causes a claim": ['Log.jumps', 'Author.lastStored'],
  'an image leaves bodies encoded until they are read; `contentsOf` reads them': ['CellBlock.bodies', 'CellBlock.frozen'],
  'after an image, arrivals go on above those of the earlier process; `contentsOf` has their order': [
    'Log.end',
    'CellBlock.arrival',
    'CellBlock.arrivals',
    'RankIndex.blocks',
    'RankIndex.entries',
    'RankIndex.nextToClean',
    'RankIndex.skips',
    'Seals.restoredTo',
    'UnconfirmedWrites.earlier.arrival',
    'ReturnedWrites.replaced.arrival',
    'JournalWriter.written.end',
    'OverwrittenCells.givenTo',
    'Repeats.origins',
    'Expiry.notes.oldCellArrival'
  ],
  'caches of the last lookup': ['Cells.cached', 'Names.cached', 'Names.group', 'Names.text', 'Names.hash', 'Names.row'],
  'the twins have different journals and clocks': ['JournalWriter.journal', 'VirtualClock'],
  'the reference gets no removals from before the image; the plain start checks the scrub': ['ErasureCounts', 'Scrubber'],
  'these count steps, and are compared only with their own earlier values': [
    'Quota.askMoves',
    'Quota.bytesUntilGrowth',
    'ComparisonLimit.made'
  ],
  'a cache that the search for superseded cells fills': ['IdentityShares.shares.summary']
}
const skipped = new Set(Object.values(mayDiffer).flat())

const people = ['ann', 'bob', 'carl'].map(person)
const addedKinds = [budget, distinct, expiringCounter, expiringRegister, slidingWindow]
const hourMs = 3_600_000

/** The lists of records. The first prefix covers the second. */
const prefixes = ['post/', 'post/reply/', 'todo/'] as const

type Host = { store: Store; emit: (value: number) => void; graph: FollowGraph | null }

/**
 * Returns what differs between twins, and the fields that were compared. Odd seeds play signed
 * stores, and every other one of those has a follow graph.
 */
export async function playTwins(seed: number, rounds = 6, starts = 3): Promise<{ faults: string[]; fields: Set<string> }> {
  const history = new History(seed)
  const { machine, chance } = history
  const order = await history.play(rounds)
  const [bytes, image] = [machine.disk.read('journal'), machine.disk.read('journal.image')]
  if (bytes === null || image === null) throw new Error(`seed ${seed} wrote no image: ${machine.said.join('; ')}`)
  const position = endOfKey(bytes)
  const result = { faults: [] as string[], fields: new Set<string>() }
  for (const end of [position, chance.whole(position, bytes.length), bytes.length].slice(0, starts)) {
    const kept = bytes.subarray(0, end)
    machine.disk.plant('journal', kept)
    machine.kill(chance.pick([0, 0, 90_000, 30 * hourMs, -30 * hourMs]))
    const imaged = await history.restart(machine.open())
    if (!machine.isImaged) throw new Error(`seed ${seed} ${machine.lastStart}`)
    const compacted = await history.restart({ ...machine.open(), journal: journalOf(compactedAt(kept, position, order)) })
    const plain = await history.restart(machine.open({ isOn: false }))
    const { found, fields } = differences(contentsOf(imaged), contentsOf(compacted), skipped)
    if (isScrubDue(plain) && !isScrubDue(imaged)) found.set('the scrub', 'is forgotten')
    const use = history.chooseUse()
    for (const store of [imaged, plain]) use(store)
    for (const [place, example] of differences(seenOf(imaged), seenOf(plain), new Set()).found)
      found.set(`seen ${place}`, example)
    for (const field of fields) result.fields.add(field)
    for (const [place, example] of found)
      result.faults.push(`seed ${seed}, tail of ${end - position} bytes: ${place}: ${example}`)
  }
  return result
}

class History {
  readonly chance: Chance
  readonly machine: Machine
  readonly #isSigned: boolean
  readonly #hasGraph: boolean
  /** Whether the host has restarted and meets no peer, so that its writes stay unconfirmed. */
  readonly #isAlone: boolean
  #written = 0

  constructor(seed: number) {
    this.chance = new Chance(seed)
    this.machine = new Machine(seed)
    this.#isSigned = seed % 2 === 1
    this.#hasGraph = seed % 4 === 3
    this.#isAlone = seed % 3 === 0
  }

  /** Returns the keys of the first host's cells in order of arrival, and then those of its names, at the time of the image. */
  async play(rounds: number): Promise<string[]> {
    if (this.#isAlone) await this.#playEarlierStart()
    const { machine, chance, machine: { clock } } = this
    const options = machine.open()
    const host = await this.#start(0, options)
    const hosts = [
      host,
      await this.#start(1, { time: clock, now: clock.date }),
      await this.#start(2, { time: clock, now: clock.date })
    ]
    const { replica } = host.store.core
    if (!this.#isAlone) { for (const { store } of hosts.slice(1)) link(host.store, store) }
    const playRound = async (deeds: number, ms: number): Promise<void> => {
      for (let i = 0; i < deeds; i += 1) this.#act(this.#isAlone ? host : chance.pick(hosts))
      await machine.run(ms, 4)
    }
    for (let round = 0; round < rounds; round += 1) await playRound(300, chance.pick([400, 400, 70_000, hourMs / 2]))
    // A scrub would remove the image.
    replica.writer?.scrubber.close()
    let order: string[] = []
    machine.schedule.rest = () => {
      machine.schedule.isDue = () => false
      order = [...changesOf(replica.log.arrivals).map(cellKey), ...[...replica.log.names].map(nameKey)]
    }
    machine.duringImage(() => {
      for (let i = 0; i < 200; i += 1) this.#act(host)
    })
    await machine.writeImage()
    await playRound(100, chance.pick([400, hourMs / 2]))
    return order
  }

  /** Leaves a journal with an image, so the history begins with a start from that. */
  async #playEarlierStart(): Promise<void> {
    const { machine } = this
    const host = await this.#start(0, machine.open())
    for (let i = 0; i < 300; i += 1) this.#act(host)
    await machine.writeImage()
    machine.kill()
  }

  /** Returns what an app does between its start and its first look at the lists. */
  chooseUse(): (store: Store) => void {
    const { chance } = this
    const [hides, opensInnerList] = [this.#isSigned && chance.odds(0.5), chance.odds(0.2)]
    return (store) => {
      if (hides) hiddenIdentitiesOf(store.core).add((people[1] as (typeof people)[number]).id)
      if (opensInnerList) records(store, 'post/reply/')
    }
  }

  /** Starts the first host. Its clock is never run, so it writes nothing. */
  async restart(options: object): Promise<Store> {
    return (await this.#start(0, options)).store
  }

  async #start(index: number, options: object): Promise<Host> {
    const random = new Chance(index + 1_000 * this.#written)
    const { keys } = people[index] as (typeof people)[number]
    // The first host lacks one kind, and keeps its cells without decoding them.
    const kinds = addedKinds.filter((kind) => index > 0 || kind !== distinct)
    const graph = this.#hasGraph && index === 0 ? followGraph() : null
    const mode = this.#isSigned
      ? { signed: await signed({ keys, device: 'one', follow: graph ?? 'all' }) }
      : { host: `host${index}`, kinds }
    const gossip = createGossip({ net: 'twins', random: () => random.next(), pingMs: 600_000, ...mode, ...options })
    const bus = createBus({ gossip })
    return { store: createStore({ gossip }).on('error', () => {}), emit: (value) => void bus.emit('said', value), graph }
  }

  #act({ store, emit, graph }: Host): void {
    const { chance } = this
    const name = `n${chance.whole(0, chance.pick([5, 3_000]))}`
    const element = `e${chance.whole(0, 30)}`
    const expire = chance.odds(0.2) ? { expire: store.now() + chance.pick([1_000, 60_000, hourMs, 100 * hourMs]) } : undefined
    const list = records<{ text: string }>(store, chance.pick(prefixes))
    const someRow = (): string => list.value[chance.whole(0, list.value.length)]?.id ?? ''
    const count = this.#written += 1
    const deeds = [
      () => store.counter(name).increment(1, expire),
      () => store.counter(name).decrement(),
      () => store.counter(name, bigint).increment(3n),
      () => store.register(name).write(chance.pick([count, 'é😀', { a: '\ud800' }]), expire),
      () => store.register(`😀${count}`).write(count),
      () => store.register(`_server/${name}`).write(count),
      () => store.register(name).clear(),
      () => store.set(name).add(element, expire),
      () => store.set('long').add(element),
      () => store.set(chance.pick([name, 'long'])).delete(element),
      () => store.set(name).clear(),
      () => store.delete({ kind: chance.pick(['counter', 'register', 'set']), name }),
      () => emit(count),
      () => list.insert({ text: name }, expire),
      () => list.insert({ text: name }),
      () => list.insert({ text: name }),
      () => list.insert({ text: name }, { key: name, time: store.now() + chance.pick([-hourMs, 20 * hourMs, 40 * hourMs]) }),
      () => list.move(someRow(), { before: someRow() }),
      () => graph?.[chance.odds(0.97) ? 'follow' : 'block'](chance.pick(people.slice(1)).id),
      () => list.update(someRow(), { text: element }),
      () => list.delete(someRow()),
      () => visit(store, name)
    ]
    const unsignedDeeds = [
      () => store.use(budget, name).grant(5),
      () => store.use(budget, name).spend(),
      () => store.use(slidingWindow, name).add(),
      () => store.use(distinct, name).add(element),
      () => store.use(expiringCounter, name, { ttlMs: hourMs }).increment(),
      () => store.use(expiringRegister, name, { ttlMs: hourMs }).write(count)
    ]
    try {
      chance.pick(this.#isSigned ? deeds : [...deeds, ...unsignedDeeds])()
    } catch (error) {
      if (!(error instanceof Error && 'code' in error)) throw error
    }
  }
}

/** Counts for a client, as a server does. */
function visit(store: Store, name: string): void {
  const { replica } = store.core
  store.counter(name).increment()
  replica.writer?.visits.set(`v${name}`, '[1]')
  transactionsOf(replica)?.commit(`v${name}`, { kind: 'counter', text: name })
}

/** Where the record with the image's key ends. */
function endOfKey(bytes: Uint8Array): number {
  const scan = new RecordScan(bytes)
  let end = 0
  for (let mark = scan.next(); mark !== null; mark = scan.next())
    if (mark === 's' && scan.text.includes('imageKey')) end = scan.at
  return end
}

/** The entries of a journal that was compacted at `position`. Only the order of its cells and names comes from the host. */
function compactedAt(bytes: Uint8Array, position: number, order: readonly string[]): Entry[] {
  const entriesOf = (some: Uint8Array): Entry[] => {
    const entries: Entry[] = []
    scanFile(inMemory(some), (key, value) => void entries.push([key, value]))
    return entries
  }
  const before = entriesOf(bytes.subarray(0, position))
  const live = new Map([...new Map(before)].filter(([, value]) => value !== null))
  const keys = new Set(['o', ...order.filter((key) => key[0] === 'c' || live.has(key)), ...live.keys()])
  return [...[...keys].map((key): Entry => [key, live.get(key) ?? null]), ...entriesOf(bytes).slice(before.length)]
}

function journalOf(entries: readonly Entry[]): Journal {
  const ignore = (): void => {}
  const load: Journal['load'] = (each) => entries.forEach((entry) => each(...entry))
  return {
    durable: 'batch',
    doubt: null,
    damaged: false,
    source: null,
    onFault: null,
    load,
    write: ignore,
    rewrite: ignore,
    close: ignore
  }
}

function changesOf(index: Replica['log']['arrivals']): Change[] {
  const changes: Change[] = []
  index.after(0, (change) => changes.push(change) > 0)
  return changes
}

function rowsOf(index: Replica['log']['arrivals']): number[] {
  return changesOf(index).map(({ row }) => row)
}

/** The replica, and what its tables say through their methods. */
function contentsOf({ core: { replica } }: Store): unknown {
  const { names } = replica.log
  return {
    replica,
    orders: [replica.log.arrivals, ...[...replica.log.everyAuthor()].map(({ series }) => series)].map(rowsOf),
    cells: [...names.cells].map((
      { row, name, part, author, seq, expire, body, next }
    ) => [row, name.row, part, author.id, seq, expire, body, next]),
    names: [...names].map(({ row, kind, text, twin }) => [row, kind, text, twin?.row, names.find(kind, text)?.row])
  }
}

/** What an app or a peer sees. */
function seenOf(store: Store): unknown {
  const { log, own } = store.core.replica
  const shown = (value: unknown): string =>
    JSON.stringify(value, (_, one: unknown) => (typeof one === 'bigint' ? `${one}n` : one))
  return {
    author: own.id,
    values: store.names().map((named) => shown([named, store.plainOf(named)])),
    lists: prefixes.map((prefix) => listOf(store, prefix)),
    vector: [...log.everyAuthor()].filter(({ series }) => series.size > 0).map(({ id, held }) =>
      shown([id, held.have, held.ranges()])
    ).sort()
  }
}

/** The rows of a list, and their sort keys. */
function listOf(store: Store, prefix: `${string}/`): unknown {
  const rows = records(store, prefix)
  const { list } = rows['source']
  list.complete()
  return { size: list.keys.size, keys: [...list.keys.fromLast()], rows: JSON.stringify(rows.value) }
}

function isScrubDue(store: Store): boolean {
  return store.core.replica.writer?.isScrubDue === true
}
