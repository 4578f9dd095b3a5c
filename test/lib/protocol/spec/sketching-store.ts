/**
 * Gives a store a certain version vector, and offers it a sketch. It runs in Node and in pages.
 */
import { createStore, type Store } from '../../../../index.js'
import type { Message } from '../../../../lib/protocol/wire/message.js'
import { Clock } from '../../../support/clock.js'
import { FakePeer } from '../../../support/stores.js'

/** The seqs that a host holds of each author. */
export type Held = Record<string, number[]>

export const offer = { v: 1, h: 'second', i: '1', x: '- 1', f: ['sketch'] }

/** `say` sends frames to the store, and returns the store's messages since the last call. */
export function sketchingStore(held: Held): { store: Store; say: (...frames: object[]) => Message[] } {
  const clock = new Clock()
  const store = createStore({ host: 'first', time: clock, now: clock.date })
  const visitor = new FakePeer(store.createStream({ expected: false })).hello('visitor')
  for (const [number, [id, seqs]] of Object.entries(held).entries()) {
    visitor.say(seqs.map((seq) => ({ s: [number, id], k: 'counter', q: [seq], n: [`n${seq}`], c: [1] })))
  }
  clock.run(100)
  visitor.stop()
  clock.run(10)
  const peer = new FakePeer(store.createStream())
  const say = (...frames: object[]): Message[] => {
    for (const frame of frames) peer.say(frame)
    clock.run(100)
    return peer.heard.splice(0).flat()
  }
  return { store, say }
}

/** The ids have odd and even lengths, and characters of one to four bytes. */
export function writersOf(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${['w', 'é', 'ｗ', '😀'][i % 4]}${i}~1`)
}

/** Returns a store's digest, and the symbols that it sends until it gives up on a peer whose own are all zero. */
export function symbolsOf(count: number): { x: string; sums: string; tally: number[] } {
  const { say } = sketchingStore(Object.fromEntries(writersOf(count).map((id) => [id, [1, 3]])))
  const result = { x: '', sums: '', tally: [] as number[] }
  const heard = say(offer)
  for (const message of heard) {
    if ('v' in message) result.x = message.x
    if (!('a' in message) || message.sums === undefined) continue
    result.sums += message.sums
    result.tally = message.tally ?? result.tally
    heard.push(...say({ ...message, sums: 'A'.repeat(message.sums.length) }))
  }
  return result
}
