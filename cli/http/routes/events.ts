/**
 * Serves `/events`: changes and news as server-sent events.
 *
 * A reader has no queue, only a position in the log and one in the news. So a slow reader skips
 * superseded changes. `names` and `kind` filter, and `old` starts with the stored changes. A reader
 * resumes by its last event id. After a restart that id means nothing, so the reader gets all stored changes.
 */
import { changesAfter, endOf, endsNoValue, latestChangeOf, viewOfChange } from '../../../lib/host/core/inspect.js'
import type { Named } from '../../../lib/host/store/names.js'
import type { ServerResponse } from 'node:http'
import { eventKind } from '../../../lib/protocol/kinds/event.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import { isMarkerKind, unmarked } from '../../../lib/protocol/log/marker-names.js'
import { isServerName } from '../../../lib/protocol/log/server-names.js'
import { sliceChanges } from '../../common/limits.js'
import { kinds } from '../../common/kinds.js'
import { shownName } from './added-kinds.js'
import { atPath, type Route } from '../answer.js'
import { parametersOf } from '../api/table.js'
import { EventStream, lastIdOf, patternIn } from '../event-stream.js'
import { isKept, isOfReset } from './kept-after-removal.js'
import { rowOf } from './status.js'
import { matches } from '../../../lib/base/glob.js'
import { Query } from '../query.js'
import type { HostStateWatch } from '../state/host-state.js'
import { turned } from '../state/news-buffer.js'

/** The filters of a reader, and its last event id. `isServer` is that of its request. */
type Wanted = { pattern: string | null; kind: string | null; old: boolean; last: string | null; isServer: boolean }

/** `enter` takes one of the limited slots for streams, or throws. */
export function eventRoute(watch: HostStateWatch, enter: () => () => void): Route {
  return atPath('events', (request) => {
    const { raw, isServer } = request
    const query = new Query(request.query, parametersOf('/events'))
    const wanted = {
      pattern: patternIn(query),
      kind: query.one('kind', kinds),
      old: query.flag('old'),
      last: lastIdOf(raw, query),
      isServer
    }
    const leave = enter()
    return { stream: (response) => void new ChangeReader(watch, wanted, response, leave) }
  })
}

/** One reader of `/events`. */
class ChangeReader {
  private readonly stream: EventStream
  /** The arrival number up to which the log was read. */
  private arrival: number
  /** The number of the next news item. */
  private at: number
  private isReadScheduled = false
  /** The markers of the last `delete` event. A counter has one for each author. */
  private deleted: { id: number; host: string } | null = null
  /** The name of the last `change` event, and the log's end at that time. */
  private toldState = ''

  constructor(
    private readonly watch: HostStateWatch,
    private readonly wanted: Wanted,
    response: ServerResponse,
    leave: () => void
  ) {
    const { node: { host, core, store }, news, since, busBuffer: { run } } = watch
    const end = endOf(core)
    const last = /^(\w+)-(\d{1,15})-(\d{1,15})$/.exec(wanted.last ?? '')
    const [arrival, at] = [Number(last?.[2]), Number(last?.[3])]
    const isKnown = last?.[1] === run && arrival <= end && at <= news.count
    this.arrival = isKnown ? arrival : wanted.old || wanted.last !== null ? 0 : end
    this.at = isKnown ? at : news.count
    const part = news.join(() => this.sendPending())
    const scheduleRead = (): void => this.scheduleRead()
    store.on('change', scheduleRead)
    this.stream = new EventStream(response, () => this.sendPending(), () => {
      part()
      store.off('change', scheduleRead)
      leave()
    }, () => `${run}-${this.arrival}-${this.at}`)
    this.stream.tell('host', { host, coherent: store.coherent, since, doubts: store.doubts() })
    // The id is from an earlier run, so the number of missed items is unknown.
    if (wanted.last !== null && !isKnown) this.stream.tell('skipped', { news: null })
    this.sendPending()
  }

  /** Sends news, then changes, while the reader keeps up. */
  private sendPending(): void {
    const { news } = this.watch
    while (this.stream.hasSpace && this.at < news.count) {
      const skipped = news.start - this.at
      if (skipped > 0) {
        this.at = news.start
        this.stream.tell('skipped', { news: skipped })
      } else {
        const { event, data, about } = news.item(this.at)
        this.at += 1
        if (about !== undefined && !this.wants(about.kind, shownName(about.kind, about.name))) continue
        if (about !== undefined && event === turned) this.sendState(about)
        else this.stream.tell(event, data)
      }
    }
    this.read()
  }

  /** Schedules a read after this turn, so that many writes to one name are sent once. */
  private scheduleRead(): void {
    if (this.isReadScheduled) return
    this.isReadScheduled = true
    setImmediate(() => {
      this.isReadScheduled = false
      this.read()
    })
  }

  /** Sends the next slice of the log while the reader keeps up. */
  private read(): void {
    if (!this.stream.hasSpace) return
    let left = sliceChanges
    changesAfter(this.watch.node.core, this.arrival, (change) => {
      this.arrival = change.arrival
      this.sendChange(change)
      left -= 1
      return left > 0 && this.stream.hasSpace
    })
    if (left === 0) this.scheduleRead()
  }

  /** Whether a name passes the reader's filters and rights. */
  private wants(given: string, name: string): boolean {
    const { pattern, kind, isServer } = this.wanted
    return (kind === null || kind === given) && (pattern === null || matches(pattern, name)) && (isServer || !isServerName(name))
  }

  /** Sends a name's latest change, or `expire` if the name reads as absent. */
  private sendState(about: Named): void {
    const change = latestChangeOf(this.watch.node.core, about.kind, about.name)
    if (change === null) this.stream.tell('expire', about)
    else this.sendChange(change)
  }

  private sendChange(change: Change): void {
    const given = unmarked(change.name.kind)
    const name = shownName(given, change.name.text)
    if (given === eventKind || !this.wants(given, name)) return
    const { core, store } = this.watch.node
    if (endsNoValue(core, change)) return
    const isMarker = isMarkerKind(change.name.kind)
    if (isMarker && !isOfReset(viewOfChange(core, change))) return this.sendDeletion(change, given)
    // The markers of a reset change the value too. They may arrive after its cell.
    const cell = isMarker ? latestChangeOf(core, given, change.name.text) : change
    const state = `${given} ${name} ${endOf(core)}`
    if (cell === null || (isMarker && state === this.toldState)) return
    this.toldState = state
    this.deleted = null
    const view = { ...viewOfChange(core, cell), name }
    this.stream.tell('change', { ...view, value: rowOf(store, view.kind, view.name, () => [Number(change.part)]).value })
  }

  /** Sends the event `delete` for a marker, with the value that concurrent or later writes leave. */
  private sendDeletion({ name: { id, text: name }, author: { host }, part }: Change, kind: string): void {
    // A counter's marker at the empty part cancels earlier markers, and deletes nothing.
    if ((kind.startsWith('counter') && part === '') || (this.deleted?.id === id && this.deleted.host === host)) return
    this.deleted = { id, host }
    const { store } = this.watch.node
    this.stream.tell('delete', {
      kind,
      name,
      host,
      value: rowOf(store, kind, name).value,
      ...(isKept(store, kind, name) ? { kept: 1 } : {})
    })
  }
}
