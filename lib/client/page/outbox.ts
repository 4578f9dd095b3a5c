/**
 * Holds a client's writes until a server has answered them, and decides what is sent.
 *
 * A write gets its visit and its number when it is first sent, and keeps both. Only the server of
 * that visit can tell whether it has the write. Register writes are an exception: their stamp makes
 * a repeat harmless, so they move to the current visit.
 */
import type { Json } from '../../base/json.js'
import { windowMax, type Did, type Do, type Hello, type WireWrite } from '../../protocol/wire/client-messages.js'

/** A write of a client, as its events show it. A cleared register has the value undefined. */
export type Write =
  { kind: 'counter'; name: string; amount: number } |
  { kind: 'register'; name: string; value: Json | undefined }

/** A write without an answer. `keep` stores these objects, so fields may only be added. */
export type Pending = {
  /** Null if the write has moved to a later visit, and only its number remains. */
  write: Write | null
  /** The stamp of a register write; 0 until the client knows a server's time. */
  stamp: number
  /** Set before the write is first sent. `at` is the server's time then. */
  sent?: { visit: string; server: string; number: number; at: number }
}

type Sent = Required<Pending>

/** The characters of JSON at which a `do` is full. */
const batchLength = 16_000

export class WriteOutbox {
  /** The writes in the order in which they were made. */
  all: Pending[] = []
  /** The number of calls of `add`. */
  added = 0
  /** The value of `added` at each write. The writes of closed pages have none. */
  readonly #order = new WeakMap<Write, number>()
  /** The last number that was given out in the current visit. */
  #count = 0
  /** For each visit, the last number that was sent on the current connection. */
  readonly #sentTo = new Map<string, number>()

  /** The number of writes that await an answer. */
  get size(): number {
    return this.all.filter(({ write }) => write !== null).length
  }

  /** Adds a write. It replaces an unsent write to the same register, and inherits its order. */
  add(write: Write, stamp: number): void {
    const [replaced] = write.kind === 'register'
      ? this.remove(({ sent, write: other }) => !sent && other?.kind === write.kind && other.name === write.name)
      : []
    this.added += 1
    this.#order.set(write, replaced ? this.#orderOf(replaced) : this.added)
    this.all.push({ write, stamp })
  }

  /** Whether one of the first `added` writes awaits its answer. */
  awaits(added: number): boolean {
    return this.all.some((one) => one.write && this.#orderOf(one) <= added)
  }

  /** Starts the visit of a new connection. */
  begin(): void {
    this.#count = 0
    this.#sentTo.clear()
  }

  /** Makes `take` return the writes of earlier visits again. */
  retry(current: string): void {
    for (const visit of this.#sentTo.keys()) if (visit !== current) this.#sentTo.delete(visit)
  }

  /** Gives unsent writes their numbers in the current visit. Returns whether anything changed. */
  assign({ visit, server }: Hello, at: number, nextStamp: () => number): boolean {
    const count = this.#count
    this.#moveRegisters(visit)
    let room = windowMax - this.all.filter(({ sent }) => sent?.visit === visit).length
    for (const one of this.all) {
      if (one.write?.kind === 'register') one.stamp ||= nextStamp()
      if (one.sent || room === 0) continue
      room -= 1
      one.sent = { visit, server, number: this.#count += 1, at }
    }
    return this.#count > count
  }

  /** Returns the messages for the numbered writes that were not sent on this connection. */
  take(canSend: (one: Sent) => boolean): Do[] {
    const messages: Do[] = []
    for (const [visit, writes] of this.#byVisit()) {
      const known = (writes[0] as Sent).sent.number - 1
      let length = batchLength
      for (const one of writes) {
        const { server, number } = one.sent
        if (number <= (this.#sentTo.get(visit) ?? 0) || !canSend(one)) continue
        this.#sentTo.set(visit, number)
        if (length >= batchLength) {
          length = 0
          messages.push([visit, server, known, number, []])
        }
        const write = wireOf(one)
        length += JSON.stringify(write).length
        messages.at(-1)?.[4].push(write)
      }
    }
    return messages
  }

  /** Removes the writes that an answer covers, and returns them in order. */
  answer([visit, last, code]: Did): Pending[] {
    const answered = this.remove(({ sent }) => sent?.visit === visit && sent.number <= (last ?? Infinity))
    // The server has ignored the writes after a refused one.
    if (code !== undefined && answered.length > 0) this.#sentTo.delete(visit)
    return answered.sort(byNumber)
  }

  /** Removes the writes that match, and returns them. */
  remove(matches: (one: Pending) => boolean): Pending[] {
    const removed = this.all.filter(matches)
    this.all = this.all.filter((one) => !matches(one))
    return removed
  }

  #orderOf({ write }: Pending): number {
    return this.#order.get(write as Write) ?? 0
  }

  /** Makes the register writes of earlier visits unsent again. A placeholder keeps each number. */
  #moveRegisters(current: string): void {
    this.all = this.all.flatMap((one): Pending[] => {
      const { write, stamp, sent } = one
      if (write?.kind !== 'register' || !sent || sent.visit === current) return [one]
      return [{ write: null, stamp, sent }, { write, stamp }]
    })
    const awaited = new Set(this.all.map(({ write, sent }) => write && sent?.visit))
    this.remove(({ write, sent }) => write === null && !awaited.has(sent?.visit))
  }

  /** Returns the numbered writes of each visit, in order. */
  #byVisit(): Map<string, Sent[]> {
    const visits = new Map<string, Sent[]>()
    for (const one of this.all.filter((other): other is Sent => other.sent !== undefined).sort(byNumber)) {
      if (!visits.get(one.sent.visit)?.push(one)) visits.set(one.sent.visit, [one])
    }
    return visits
  }
}

/** Returns the writes without the placeholders of moved ones. */
export function writesOf(pending: readonly Pending[]): Write[] {
  return pending.flatMap(({ write }) => write ?? [])
}

/** The writes of a closed page are older than this page's own, but may get higher numbers. */
function byNumber(a: Pending, b: Pending): number {
  return (a as Sent).sent.number - (b as Sent).sent.number
}

function wireOf({ write, stamp }: Pending): WireWrite {
  if (write === null) return 0
  if (write.kind === 'counter') return [write.kind, write.name, write.amount]
  return write.value === undefined ? [write.kind, write.name, stamp] : [write.kind, write.name, stamp, write.value]
}
