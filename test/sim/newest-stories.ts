/**
 * Scripted histories in which a host joins a chat with the option `newestFirst`.
 */
import pull from 'pull-stream'
import { createBus, createGossip, createStore, type Store, type StoreOptions } from '../../index.js'
import { Chance } from '../../addons/sim/chance.js'
import { Club } from '../addons/private/groups.js'
import { hostOf, person } from '../addons/signed/hosts.js'
import { Clock } from '../support/clock.js'
import { join, storeAt } from '../support/stores.js'

export const sorts = ['plain', 'private', 'signed'] as const
type Sort = (typeof sorts)[number]

/** What a reader holds after a frame of changes. `bytes` counts all frames of changes so far. */
type Step = { bytes: number; count: number; hasNewest: boolean; isCoherent: boolean }

export class Chat {
  readonly clock = this.club?.clock ?? new Clock()
  readonly pub = this.club?.pub() ?? this.host('pub')
  readonly writers: Store[]
  readonly #names: string[] = []

  constructor(private readonly sort: Sort, writers: number, readonly club?: Club) {
    this.writers = Array.from({ length: writers }, (_, i) => this.host(`writer${i}`))
  }

  static async open(sort: Sort, writers: number): Promise<Chat> {
    return new Chat(sort, writers, sort === 'private' ? await Club.open() : undefined)
  }

  host(name: string, options: Partial<StoreOptions> = {}): Store {
    if (this.sort === 'signed') return hostOf(this.clock, person(name), options)
    return this.club?.member(name, options) ?? storeAt(this.clock, name, options)
  }

  /** Writes messages, which reach the pub after each `turnMessages`. Overwritten writes leave gaps among the seqs. */
  talk(count: number, { turnMessages = 20, overwriteEvery = 5 } = {}): void {
    const chance = new Chance(1)
    for (const writer of this.writers) join(writer.createStream({ receive: false }), this.pub.createStream())
    this.clock.run(10)
    for (let i = 1; i <= count; i += 1) {
      const writer = chance.pick(this.writers)
      this.#names.push(`chat/${i}`)
      writer.register(`chat/${i}`).write('a message of some words '.repeat(4))
      if (i % overwriteEvery === 0) writer.register('read').write(i)
      if (i % turnMessages === 0) this.clock.run(1)
    }
    this.clock.run(500)
  }

  /** Connects a reader to the pub, and cuts the stream after `framesMax` frames of changes. `onStep` is called after each. */
  join(reader: Store, framesMax = Infinity, onStep: (step: Step, frames: number) => void = () => {}): Step[] {
    const steps: Step[] = []
    const up = reader.createStream({ host: this.pub.host })
    const down = this.pub.createStream()
    let hasChanges = false
    let bytes = 0
    const watch = pull.asyncMap((frame: unknown, done: (error: Error | null, frame?: unknown) => void) => {
      this.clock.after(1, () => {
        if (hasChanges) {
          const step = this.#stepOf(reader, bytes)
          onStep(step, steps.push(step))
        }
        hasChanges = Array.isArray(frame) && 'c' in frame[0]
        if (hasChanges) bytes += JSON.stringify(frame).length
        if (steps.length < framesMax) done(null, frame)
        else up.source(true, () => {})
      })
    })
    down.sink(up.source)
    up.sink(watch(down.source))
    this.clock.run(500)
    return steps
  }

  #stepOf(reader: Store, bytes: number): Step {
    const has = (name: string): boolean => reader.register(name).value !== undefined
    return {
      bytes,
      count: this.#names.filter(has).length,
      hasNewest: this.#names.slice(-30).every(has),
      isCoherent: reader.coherent
    }
  }
}

/** Returns how many changes came twice to a reader whose sessions are cut; `Infinity` if one never came. */
export function repeatsAfterCuts(overwriteEvery: number, framesMax: number): number {
  const chat = new Chat('plain', 3)
  chat.talk(4_500, { overwriteEvery })
  const reader = chat.host('reader', { newestFirst: true }).on('error', () => {})
  const isWhole = (): boolean => reader.names().length === chat.pub.names().length
  for (let visit = 0; visit < 240 && !isWhole(); visit += 1) chat.join(reader, framesMax)
  return isWhole() ? reader.statistics().duplicates : Infinity
}

/** A writer of 600 messages sets a flag during a reader's first sync. Returns how many of them arrive before the flag. */
export function messagesBeforeFlag(chat: Chat, newestFirst: boolean): number {
  chat.talk(600)
  const reader = chat.host('reader', { newestFirst })
  const counts: number[] = []
  chat.join(reader, Infinity, ({ count }, frames) => {
    if (frames === 2) chat.writers[0]?.register('done').write(true)
    if (reader.register('done').value === true) counts.push(count)
  })
  return counts[0] ?? Infinity
}

/** Returns how many frames a first sync of 600 messages takes, while so many writes follow each of the first 60 frames. */
export function framesOfSync(writes: number): number {
  const chat = new Chat('plain', 1)
  chat.talk(600)
  const steps = chat.join(chat.host('reader', { newestFirst: true }), 60, (_, frames) => {
    for (let i = 0; i < writes; i += 1) chat.pub.register(`new/${frames}/${i}`).write('x'.repeat(10_000))
  })
  return steps.findIndex(({ count }) => count === 600) + 1 || Infinity
}

/**
 * Of 310 events between messages: what a listening host hears, and what an idle one keeps. Both have
 * space for 20, and five of the events are emitted during the first sync of each.
 */
export function eventsAfterJoin(chat: Chat): { heard: unknown[]; kept: unknown[] } {
  const { clock, club } = chat
  const coreOf = (host: string, bufferMax: number) =>
    createGossip({
      host,
      time: clock,
      now: clock.date,
      limits: { bufferMax },
      newestFirst: true,
      ...club && { group: club.group }
    })
  const emitter = coreOf('emitter', 1_000)
  const bus = createBus({ gossip: emitter })
  const store = createStore({ gossip: emitter })
  for (let i = 0; i < 300; i += 1) {
    bus.emit('tick', i)
    for (const copy of 'abcde') store.register(`chat/${i}${copy}`).write('a message of some words '.repeat(8))
  }
  chat.join(store)
  const listen = (gossip: typeof emitter): unknown[] => {
    const events: unknown[] = []
    createBus({ gossip, replay: true }).on('tick', (i) => events.push(i))
    clock.run(12_000)
    return events
  }
  const listener = coreOf('listener', 20)
  const idle = coreOf('idle', 20)
  const heard = listen(listener)
  let next = 300
  for (const gossip of [listener, idle]) {
    chat.join(createStore({ gossip }), Infinity, (_, frames) => {
      if (frames <= 5) bus.emit('tick', next++)
    })
  }
  return { heard, kept: listen(idle) }
}
