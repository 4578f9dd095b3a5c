/**
 * Runs pubs and members in virtual time.
 */
import { MemoryLevel } from 'memory-level'
import type { Test } from 'tape'
import { createPub, type CreatePubOptions, type Pub } from '../../../addons/entries/pub.js'
import { refusalOf } from '../../../addons/admission/messages.js'
import { PubRequests } from '../../../addons/admission/requests.js'
import type { GossipError } from '../../../lib/base/errors.js'
import { createSecret, openGroup, type Group } from '../../../addons/entries/private.js'
import { doubleline } from '../../../lib/protocol/wire/codec.js'
import { createRooms, journalsInLevel, type RoomOptions, type RoomsStream } from '../../../addons/entries/rooms.js'
import { Clock } from '../../support/clock.js'
import { deadlineMs } from '../../support/deadline.js'
import { admissionsInMemory } from './memory.js'

export type Key = { room: string; ticket: string }

const groups = new Map<string, Group>()

/** Hashes take real time, during which virtual time runs on. */
const limits = { timeoutMs: 1e9, helloMs: 1e9 }

export async function newKey(): Promise<Key> {
  const group = await openGroup(await createSecret())
  groups.set(group.room, group)
  return { room: group.room, ticket: group.ticket }
}

function memberOptions(room: string): RoomOptions {
  const group = groups.get(room)
  return group === undefined ? {} : { group }
}

export function newKeys(): Promise<[Key, Key, Key, Key, Key]> {
  return Promise.all([newKey(), newKey(), newKey(), newKey(), newKey()])
}

/** Resolves with `done`, the refusal, or the error's code. */
export function outcomeOf(request: Promise<unknown>): Promise<string> {
  return request.then(() => 'done', (error: GossipError) => refusalOf(error) ?? error.code)
}

export function join(a: RoomsStream, b: RoomsStream): void {
  a.sink(doubleline.parse()(doubleline.stringify()(b.source)))
  b.sink(doubleline.parse()(doubleline.stringify()(a.source)))
}

export class Town {
  readonly clock = new Clock()
  readonly errors: unknown[] = []
  #members = 0

  /** Virtual time runs while the test does. */
  static play(story: (t: Test, town: Town) => Promise<void>): (t: Test) => Promise<void> {
    return async (t) => {
      const town = new Town()
      const timer = setInterval(() => town.clock.run(50), 1)
      t.timeoutAfter(deadlineMs)
      t.teardown(() => clearInterval(timer))
      await story(t, town)
    }
  }

  async pub(options: Partial<CreatePubOptions> = {}): Promise<Pub> {
    const pub = await createPub({ ...this.#basics('pub'), admissions: admissionsInMemory(), ...options })
    pub.rooms.on('error', (error) => this.errors.push(error)).on('filling', () => {})
    return pub
  }

  async rooms(options = memberOptions) {
    const rooms = await createRooms({ ...this.#basics(`m${++this.#members}`), options })
    return rooms.on('forbidden', () => {}).on('stalled', () => {}).on('filling', () => {})
  }

  /** Connects a new member to the other end of a stream. */
  async member(end: RoomsStream, token?: string) {
    const rooms = await this.rooms()
    const stream = rooms.createStream({ want: true, onEnd: () => {} })
    const requests = new PubRequests(stream, token)
    join(stream, end)
    return Object.assign(requests, {
      rooms,
      wire: stream,
      stateOf: async (id: Key, { room } = id) => (await requests.check(id.room, room)).state,
      isForbidden: ({ room }: Key) => stream.pending().some(({ name, reason }) => name === room && reason === 'forbidden')
    })
  }

  async owner(pub: Pub, name: string) {
    return this.member(pub.createStream(), await pub.issueToken(name))
  }

  pass(ms: number): Promise<void> {
    return new Promise((resolve) => this.clock.after(ms, resolve))
  }

  #basics(host: string) {
    return { host, journal: journalsInLevel(new MemoryLevel()), time: this.clock, limits }
  }
}
