/**
 * Members and pubs in virtual time, joined by wires of JSON that a test can read and alter.
 */
import pull from 'pull-stream'
import { createHash } from 'node:crypto'
import type { Store, StoreOptions } from '../../../index.js'
import type { SessionError } from '../../../lib/base/errors.js'
import { openGroup, pubOptions, type Group } from '../../../addons/entries/private.js'
import { Clock } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'

/** A message on the wire. */
export type Wired = Record<string, unknown> & { c?: unknown[] | undefined; q?: number[] | undefined }

/** Sees each message, and may return others in its place. */
export type Tap = (message: Wired) => Wired | Wired[] | void

export type Visit = { errors: (SessionError | null)[]; sent: string[]; received: string[]; cut(): void }

/** The same secret in each run. */
export function secretOf(word: string): string {
  const hash = (text: string): string => createHash('sha256').update(text).digest('base64url')
  return `secret1-${hash(word)}${hash(`pull-gossip private 1 check ${hash(word)}`).slice(0, 6)}`
}

export class Club {
  readonly clock = new Clock()

  private constructor(readonly group: Group) {}

  static async open(word = 'family'): Promise<Club> {
    return new Club(await openGroup(secretOf(word)))
  }

  member(host: string, options: Partial<StoreOptions> = {}): Store {
    return storeAt(this.clock, host, { group: this.group, ...options })
  }

  pub(options: Partial<StoreOptions> = {}): Store {
    return storeAt(this.clock, 'pub', { net: this.group.room, ...pubOptions(this.group.ticket), ...options })
  }

  /** `up` sees what the member sends, and `down` what it is sent. `errors` has the member's end. */
  connect(member: Store, pub: Store, { up, down }: { up?: Tap; down?: Tap } = {}): Visit {
    const visit: Visit = { errors: [], sent: [], received: [], cut: () => left.source(true, () => {}) }
    const left = member.createStream({ host: pub.host, onEnd: (error) => visit.errors.push(error) })
    const right = pub.createStream()
    right.sink(wire(visit.sent, up)(left.source))
    left.sink(wire(visit.received, down)(right.source))
    return visit
  }

  /** Connects, waits until all is exchanged, and disconnects. */
  visit(member: Store, pub: Store, taps: { up?: Tap; down?: Tap } = {}): Visit {
    const visit = this.connect(member, pub, taps)
    this.clock.run(500)
    visit.cut()
    this.clock.run(10)
    return visit
  }
}

function wire(texts: string[], tap?: Tap): pull.Through<unknown, unknown> {
  return pull.map((frame: unknown) => {
    // The copy of a hello does not ask for ASCII.
    const text = JSON.stringify(Array.isArray(frame) ? frame : { ...frame as object })
    texts.push(text)
    const messages = [JSON.parse(text) as Wired | Wired[]].flat()
    return tap === undefined ? JSON.parse(text) as unknown : messages.flatMap((message) => tap(message) ?? message)
  })
}
