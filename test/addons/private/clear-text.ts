/**
 * Writes marked names and values of all kinds, and searches bytes for the marks in any encoding.
 */
import { createBus, createFlood, bigint, type Store } from '../../../index.js'
import type { Core } from '../../../lib/host/core/core.js'
import { distinct, expiringCounter, expiringRegister, slidingWindow } from '../../../addons/entries/kinds.js'

export const kinds = [distinct, expiringCounter, expiringRegister, slidingWindow]

const [word, foreign, number] = ['CLEARTEXT', 'тайный', 918_273_645_546]

/** The kinds are secret too. A change in clear would name its kind. */
const marks = [word, foreign, String(number), '"counter', '"register', '"set"', '"event"', '_anchor']

export function writeAllKinds(store: Store, gossip: Core): void {
  const text = `${word} ${foreign}`
  store.counter(`${text} 1`).increment(number)
  store.counter(`${text} 2`, bigint).increment(BigInt(number))
  store.register(`${text} 3`).write({ [text]: [text, number] })
  for (const element of [text, `${text} gone`]) store.set(`${text} 4`).add(element)
  store.set(`${text} 4`).delete(`${text} gone`)
  store.set(`${text} 5`).add(text)
  store.set(`${text} 5`).clear()
  store.counter(`${text} 6`).increment(number)
  store.delete({ kind: 'counter', name: `${text} 6` })
  store.use(distinct, `${text} 7`).add(text)
  store.use(expiringCounter, `${text} 8`, { ttlMs: 1e9 }).increment(number)
  store.use(expiringRegister, `${text} 9`, { ttlMs: 1e9 }).write(text)
  store.use(slidingWindow, `${text} 10`).add(number)
  createBus({ gossip }).emit(text, text)
  createFlood({ gossip }).append(text)
}

/** The marks that the bytes have: as UTF-8, UTF-16, escaped, or within layers of base64 and hex. */
export function marksIn(bytes: Buffer, depth = 2): string[] {
  const text = bytes.toString('latin1')
  const found = marks.filter((mark) => spellingsOf(mark).some((spelling) => bytes.includes(spelling)))
  if (depth === 0) return found
  const runs = text.match(/[\w+/-]{12,}/g) ?? []
  const decoded = runs.flatMap((run) => {
    return [0, 1, 2, 3].flatMap((skip) => [Buffer.from(run.slice(skip), 'base64'), Buffer.from(run.slice(skip), 'hex')])
  })
  return [...new Set([...found, ...marksIn(Buffer.concat(decoded), depth - 1)])]
}

function spellingsOf(mark: string): Buffer[] {
  const escaped = mark.replace(/[^ -~]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)
  const texts = [mark, escaped, encodeURIComponent(mark), JSON.stringify(mark).slice(1, -1)]
  return [...texts.map((text) => Buffer.from(text)), Buffer.from(mark, 'utf16le')]
}
