/**
 * Serves the bus: GET `/bus` streams events, and POST `/bus/EVENT` emits one.
 *
 * `names` filters by a pattern, and `old` starts with the buffered events. A reader resumes by its
 * last event id. A slow or returning reader gets the number of events that it missed.
 */
import { createHash } from 'node:crypto'
import type { ServerResponse } from 'node:http'
import { setTimeout as wait } from 'node:timers/promises'
import { isGossipError, reasonIn } from '../../../lib/base/errors.js'
import { keptNote } from '../../../lib/host/waits/settled.js'
import type { Doubt } from '../../../lib/host/core/coherence.js'
import type { Json } from '../../../lib/base/json.js'
import { argsMax, drainMs, settleMsMax } from '../../common/limits.js'
import {
  checkWriter,
  fields,
  nameIn,
  Refusal,
  wrongField,
  wrongMethod,
  type Answer,
  type Request,
  type Route
} from '../answer.js'
import { bodyFieldsOf, parametersOf } from '../api/table.js'
import { EventStream, lastIdOf, patternIn } from '../event-stream.js'
import type { BusBuffer } from '../state/bus-buffer.js'
import { matches } from '../../../lib/base/glob.js'
import { IdempotencyNote, writeOnce, type Repeated } from './idempotent-writes.js'
import { Query } from '../query.js'
import type { HostStateWatch } from '../state/host-state.js'

/** `enter` takes one of the limited slots for streams, or throws. */
export function busRoutes(watch: HostStateWatch, enter: () => () => void): Route[] {
  return [
    (request) => {
      const name = nameIn(request, 'bus')
      if (name !== null && (request.path.length === 2 || request.method === 'POST')) return emit(watch, name, request)
      return request.path.length === 1 && request.path[0] === 'bus' ? listen(watch, request, enter) : null
    }
  ]
}

function listen({ busBuffer }: HostStateWatch, request: Request, enter: () => () => void): Answer {
  const { method, raw } = request
  if (method !== 'GET') throw wrongMethod(method, ['GET'], '; events are posted to /bus/EVENT')
  const query = new Query(request.query, parametersOf('/bus'))
  const pattern = patternIn(query)
  const last = lastIdOf(raw, query)
  const old = query.flag('old')
  const leave = enter()
  return { stream: (response) => void new BusReader(busBuffer, pattern, last, old, response, leave) }
}

/** One reader of `/bus`. */
class BusReader {
  private readonly stream: EventStream
  /** The number of the next event to look at. */
  private at: number
  private lost = 0

  constructor(
    private readonly busBuffer: BusBuffer,
    private readonly pattern: string | null,
    last: string | null,
    old: boolean,
    response: ServerResponse,
    leave: () => void
  ) {
    const next = last === null ? null : this.nextAfter(last)
    this.at = next === null ? (old || last !== null ? busBuffer.start : busBuffer.count) : Math.max(next, busBuffer.start)
    const part = busBuffer.join({ wake: () => this.sendPending(), lose: ({ number, name }) => this.lose(number, name) })
    this.stream = new EventStream(response, () => this.sendPending(), () => {
      part()
      leave()
    }, () => `${busBuffer.run}-${this.at}`)
    this.stream.tell('host', { host: busBuffer.bus.host })
    if (last !== null && next === null) this.stream.tell('skipped', { events: null })
    // The names of dropped events are unknown, so with a pattern the count is an upper bound.
    else if (next !== null && next < busBuffer.start)
      this.stream.tell('skipped', {
        events: busBuffer.start - next,
        ...(pattern === null ? {} : { atMost: true })
      })
    this.sendPending()
  }

  /** Returns the next event number for an id. Returns null for an id of an earlier run. */
  private nextAfter(id: string): number | null {
    const [run, number = ''] = id.split('-')
    const next = Number(number)
    return run === this.busBuffer.run && /^\d{1,15}$/.test(number) && next <= this.busBuffer.count ? next : null
  }

  /** A gap (null) matches every pattern, because the names of its events are unknown. */
  private wants(name: string | null): boolean {
    return name === null || this.pattern === null || matches(this.pattern, name)
  }

  private lose(number: number, name: string | null): void {
    if (number < this.at) return
    this.at = number + 1
    if (this.wants(name)) this.lost += 1
  }

  private sendPending(): void {
    while (this.stream.hasSpace && (this.lost > 0 || this.at < this.busBuffer.count)) {
      if (this.lost > 0) this.stream.tell('skipped', { events: this.lost })
      this.lost = 0
      if (this.at === this.busBuffer.count) return
      const item = this.busBuffer.item(this.at)
      this.at += 1
      if (item !== undefined && this.wants(item.name)) this.stream.write(item.name === null ? 'gap' : 'heard', item.json)
    }
  }
}

/** The answer to an emit. */
export type EmitAnswer = Repeated & {
  name: string
  /** How many hosts are connected. */
  connected: number
  /** False while the buffer for slow or absent hosts is full. The client should then pause. */
  drained: boolean
  /** Whether all hosts acknowledged the event in time. Null without `settleMs`. */
  settled: boolean | null
  /** Why `settled` is false, with the hosts that did not acknowledge it. */
  why?: string
  coherent: boolean
  doubts?: Doubt[]
}

async function emit({ busBuffer, node }: HostStateWatch, name: string, request: Request): Promise<Answer> {
  checkWriter(request, '; events are heard at /bus')
  if (name === '') throw new Refusal(400, 'an event needs a name.')
  const given = await fields(request, bodyFieldsOf('/bus/{name}'))
  const args = given.get('args') ?? []
  if (!Array.isArray(args)) throw wrongField('args', 'an array', args)
  if (args.length > argsMax) throw new Refusal(400, `args are an array of at most ${argsMax}.`)
  const settleMs = settleOf(given.get('settleMs'))
  const note = IdempotencyNote.of(node.store, given, given.has('once') ? noted(name, args as Json[]) : null)
  let more = false
  const repeated = writeOnce(node.store, note, () => {
    // The dry run checks only the note. An emit that fails throws before the note is written.
    if (node.store.dryRun === undefined) more = busBuffer.emit(name, args as Json[])
  })
  const connected = node.peers().filter((peer) => peer.connected).length
  const drained = more ||
    await Promise.race([busBuffer.drained().then(() => true), wait(connected > 0 ? drainMs : 0, false, { ref: false })])
  const settled = settleMs === null ? null : await acknowledged(busBuffer, settleMs)
  if (settled === 'closed') {
    const next = note === null ? 'do not repeat it' : 'repeat it only with the same once'
    const message = `the event was emitted, but this host ended before all hosts acknowledged it; ${next}.`
    return { status: 503, json: { code: 'ERR_CLOSED', message, written: true } }
  }
  const { coherent } = node.store
  const answered = typeof settled === 'string' ? { settled: false, why: settled } : { settled }
  const json: EmitAnswer = {
    name,
    connected,
    drained,
    ...answered,
    coherent,
    ...(coherent ? {} : { doubts: node.store.doubts() }),
    ...repeated
  }
  return { json }
}

/** Returns the note of an event. It hashes the arguments, which may not fit in a register. */
function noted(event: string, args: readonly Json[]): Json {
  return { event, sha256: createHash('sha256').update(JSON.stringify(args)).digest('hex') }
}

function settleOf(given: unknown): number | null {
  if (given === undefined || given === null) return null
  if (Number.isSafeInteger(given) && (given as number) > 0 && (given as number) <= settleMsMax) return given as number
  throw wrongField('settleMs', `a whole number from 1 to ${settleMsMax}`, given)
}

/**
 * Returns true once all hosts acknowledged all events. Returns the reason after a timeout or a
 * dropped event, and `closed` if this host stops first.
 */
async function acknowledged({ bus }: BusBuffer, timeoutMs: number): Promise<true | string> {
  try {
    await bus.settled({ timeoutMs })
    return true
  } catch (error) {
    if (isGossipError(error) && (error.code === 'ERR_TIMEOUT' || error.code === 'ERR_RIGHT')) {
      return reasonIn(error).replace(` ${keptNote}`, '')
    }
    if (isGossipError(error) && error.code === 'ERR_UNSENT')
      return 'the buffer has dropped this event, or an earlier one, before all hosts had it'
    if (isGossipError(error) && error.code === 'ERR_CLOSED') return 'closed'
    throw error
  }
}
