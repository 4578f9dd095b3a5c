/**
 * Subscribes a page to values, as its user interface would, and checks all that the page shows.
 */
import type { Client } from '../../../../addons/entries/client.js'
import type { Store } from '../../../../lib/host/store/store.js'
import { judge, type Viewpoint } from './judge.js'
import type { Entry, Kind } from './ledger.js'
import { kinds, names, type Stage } from './stage.js'
import type { Tab } from './tab.js'

type Handle<T = unknown> = {
  name: string
  value: T
  valueSoFar: T
  read(): { coherent: boolean }
  subscribe(listener: () => void): () => void
}

type Row = readonly [name: string, value: unknown]

/** Something that a page can show. */
type Topic = {
  handle: Handle
  /** The values that are judged by their writes. */
  judged?: { kind: Kind; rows(): Row[] }
  /** Returns what the page shows, and what it would show if it were in step with this store. */
  compare?(store: Store): [ours: unknown, theirs: unknown]
}

/** A subscription to a topic. */
type View = Topic & {
  stop(): void
  since: number
  /** The number of writes that were made before it began. */
  writesBefore: number
  /** The value at the last call of its listener, and since when the page has another. */
  told: unknown
  untoldAt: number
  /** The writes that it includes now, and all that it has included. */
  shown: Entry[]
  seen: Set<Entry>
  /** How it differs from the hub, and since when. */
  difference: string | null
  differsAt: number
}

/** A page with a working line has any news of its hub after this time. */
const newsMs = 3_000

export class Screen {
  readonly topics: Topic[]
  readonly #views = new Map<Topic, View>()
  #isCoherent = false

  constructor(private readonly stage: Stage, readonly tab: Tab) {
    this.topics = topicsOf(tab.client)
    tab.client.on('coherent', () => this.#turn(true)).on('incoherent', () => this.#turn(false))
  }

  /** Subscribes to a topic, or ends that subscription. */
  toggle(topic: Topic): void {
    const { stage: { now, ledger } } = this
    this.#views.get(topic)?.stop()
    if (this.#views.delete(topic)) return
    const stop = topic.handle.subscribe(() => {
      view.told = shownBy(topic.handle)
      // The client's events about the same answer come first.
      queueMicrotask(() => this.tab.isRunning && this.#views.get(topic) === view && this.#judge(view))
    })
    const begun = { stop, since: now, writesBefore: ledger.all.length, told: shownBy(topic.handle), untoldAt: Infinity }
    const view: View = { ...topic, ...begun, shown: [], seen: new Set(), difference: null, differsAt: now }
    this.#views.set(topic, view)
  }

  /** Returns the write that the page shows in a register. */
  writerOf(name: string): Entry | undefined {
    return [...this.#views.values()].find(({ handle }) => handle.name === name)?.shown[0]
  }

  /** Returns the value of a list; null unless the page has been subscribed to it, and in step, for a while. */
  liveList(prefix: string): readonly Row[] | null {
    const view = [...this.#views.values()].find(({ handle }) => handle.name === prefix)
    return view && this.#isLive(view) && view.handle.read().coherent ? view.handle.value as Row[] : null
  }

  /** Returns a value that was subscribed to before `at`, and that the hub has not sent. */
  unansweredSince(at: number): string | undefined {
    return [...this.#views.values()].find(({ since, handle }) => since < at && !handle.read().coherent)?.handle.name
  }

  check(): void {
    this.#checkStatus()
    for (const view of this.#views.values()) {
      this.#judge(view)
      this.#checkListener(view)
      this.#compare(view)
    }
  }

  #turn(isCoherent: boolean): void {
    if (this.#isCoherent === isCoherent) this.#fail('status', `emits twice that it is coherent: ${isCoherent}`)
    this.#isCoherent = isCoherent
  }

  #checkStatus(): void {
    const { tab, tab: { client, liveMs }, stage: { now, script, fleet } } = this
    const { coherent } = client.status.value
    if (coherent !== this.#isCoherent || coherent !== client.coherent) this.#fail('status', 'contradicts its last event')
    const isAnswered = Math.min(liveMs, fleet.calmMs) > newsMs + 30 * script.storageMs
    if (isAnswered && (!coherent || this.unansweredSince(now - newsMs)))
      this.#fail('status', 'lacks the values of a hub that answers')
    if (coherent && tab.link !== null && now - Math.max(tab.link.silentSince, tab.awakeAt) > 18_000)
      this.#fail('status', 'is coherent without a hub')
    // A page asks for the time every 15 seconds, and each answer may correct only a part.
    if (tab.timeLostAt !== null && Math.min(liveMs, now - tab.timeLostAt) > 27_000) tab.timeLostAt = null
    if (coherent && tab.timeLostAt === null && !tab.knowsTime)
      this.#fail('now', `is ${client.now() - this.stage.hubsDate} ms ahead`)
  }

  #checkListener(view: View): void {
    const [{ now, script }, { name }, value] = [this.stage, view.handle, shownBy(view.handle)]
    const isTold = value === view.told || JSON.stringify(value) === JSON.stringify(view.told)
    view.untoldAt = isTold ? Infinity : Math.min(view.untoldAt, now)
    if (Math.max(view.untoldAt, this.tab.awakeAt) < now - 100 - 15 * script.storageMs)
      this.#fail('listener', `shows ${name} = ${JSON.stringify(value)}, and has last told ${JSON.stringify(view.told)}`)
  }

  #compare(view: View): void {
    const { tab: { link, client }, stage: { now } } = this
    const store = this.#isLive(view) && client.coherent && client.status.value.pending === 0 ? link?.hub.store : null
    const [ours, theirs] = (store && view.compare?.(store) || []).map((value) => JSON.stringify(value))
    const difference = ours === theirs ? null : `shows ${view.handle.name} = ${ours}, and its hub ${theirs}`
    if (difference !== view.difference) Object.assign(view, { difference, differsAt: now })
    if (difference !== null && view.differsAt < now - newsMs) this.#fail('view', difference)
  }

  #judge(view: View): void {
    const { judged } = view
    if (judged === undefined) return
    const isCurrent = view.handle.read().coherent
    const viewpoint = this.#viewpointOf(view, isCurrent)
    view.shown = judged.rows().flatMap(([name, value]) => judge(this.stage.ledger, judged.kind, name, value, viewpoint))
    if (isCurrent) view.shown.forEach((entry) => view.seen.add(entry))
  }

  #viewpointOf(view: View, isCurrent: boolean): Viewpoint {
    const { tab, stage: { now, fleet, ledger } } = this
    const hasOneHub = fleet.isSingle || tab.hubs.size <= 1
    const newsUntil = !isCurrent || tab.link === null ? -Infinity : this.#isLive(view) ? now - newsMs : tab.link.openedAt
    const mayBePending = (entry: Entry): boolean => entry.tab?.device === tab.device && entry.state !== 'confirmed'
    return {
      whyDue: (entry) => {
        if (entry.spreadAt < newsUntil) return 'its hub has'
        if (entry.state === 'unsure' || entry.wasForgotten || this.#mayLack(entry, isCurrent)) return null
        const isOwn = entry.tab === tab && (isCurrent || entry.id > view.writesBefore)
        // Another hub may not have what the last one has confirmed.
        if (isOwn && (hasOneHub || !entry.hasArrived)) return 'it has made'
        return hasOneHub && view.seen.has(entry) ? 'it has shown before' : null
      },
      mayBePending,
      // A list has no row for an empty register. So it needs a later value to see that an unanswered write is outdated.
      mayMissEmptying: (entry) =>
        view.handle.name.endsWith('/') && mayBePending(entry) &&
        (entry.isLeft || !ledger.of(entry.deed.name).some((one) => view.seen.has(one) && ledger.wins(one, entry))),
      // Until the first hub answers, nobody knows whether the second one's value includes the write.
      mayShowTwice: (entry) => !fleet.isSingle && mayBePending(entry),
      mayShowRefused: (entry) => entry.tab?.device === tab.device && entry.at <= tab.device.repeatsUntil,
      fail: (rule, text) => this.#fail(`${rule} on a page`, text)
    }
  }

  /** Whether the page need not show a write that was left to `keep`, until its hub has it. */
  #mayLack({ isLeft, isAside, takers, at, tab: author, deed, state }: Entry, isCurrent: boolean): boolean {
    const { tab, tab: { device } } = this
    if (!isLeft || author?.device !== device) return false
    // Only the tab that has the write hears whether the hub's value includes it.
    const mayBeTaken = [...takers].some((other) => other !== tab)
    // If an earlier page has sent an increment to another hub, only that hub knows whether it counted.
    const mayBeElsewhere = author !== tab && [...author.hubs].some((hub) => hub !== tab.link?.hub)
    const isDoubtful = deed.action === 'increment' && state === 'open' && mayBeElsewhere
    return isAside || mayBeTaken || isDoubtful || !isCurrent || at <= device.failsUntil
  }

  #isLive({ since }: View): boolean {
    return Math.min(this.tab.liveMs, this.stage.now - since) > newsMs
  }

  #fail(rule: string, text: string): void {
    this.stage.fail(rule, `${this.tab.name} ${text}`)
  }
}

/** A view may begin after the client's `ready`. Its `value` then throws until the hub has answered. */
function shownBy<T>(handle: Handle<T>): T {
  return handle.read().coherent ? handle.value : handle.valueSoFar
}

/** Returns a value as a client shows it. */
export function valueAt(store: Store, kind: Kind, name: string): unknown {
  return kind === 'set' ? store.set(name).values().sort() : store[kind](name).value
}

function rowsAt(store: Store, kind: Kind): Row[] {
  return names[kind].map((name): Row => [name, valueAt(store, kind, name)]).filter(([, value]) => value)
}

function topicsOf(client: Client): Topic[] {
  const values = kinds.flatMap((kind) => names[kind].map((name): Topic => {
    const handle: Handle = client[kind](name)
    const read = (): unknown => (kind === 'set' ? [...shownBy(handle) as string[]].sort() : shownBy(handle))
    return { handle, judged: { kind, rows: () => [[name, read()]] }, compare: (store) => [read(), valueAt(store, kind, name)] }
  }))
  const lists = (['counter', 'register'] as const).map((kind): Topic => {
    const handle = client.list(`${kind}/`, { kind })
    const rows = (): Row[] => names[kind].map((name) => [name, shownBy(handle).find((row) => row[0] === name)?.[1]])
    return { handle, judged: { kind, rows }, compare: (store) => [handle.value, rowsAt(store, kind)] }
  })
  const last = client.list('register/', { last: 2 })
  const top = client.query({ kind: 'counter', prefix: 'counter/', order: 'value', descending: true, limit: 2 })
  const highestAt = (store: Store): Row[] => rowsAt(store, 'counter').sort((a, b) => Number(b[1]) - Number(a[1])).slice(0, 2)
  return [
    ...values,
    ...lists,
    { handle: last, compare: (store) => [last.value, rowsAt(store, 'register').slice(-2)] },
    { handle: top, compare: (store) => [top.value.rows.map(({ name, value }) => [name, value]), highestAt(store)] },
    ...[client.list('online/'), client.list('temporary/')].map((handle) => ({ handle }))
  ]
}
