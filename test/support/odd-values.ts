/**
 * Makes variants of a valid message, each with one key or value replaced by an odd one.
 *
 * mutate.ts wrecks frames, so that most of them fail in the parser. These variants mostly pass it,
 * and reach the code that uses a field later: in a timer, a round or a log line.
 *
 * Every run plays the odd values that have ended a process before. `SHARE` says which share of the
 * others it plays, and `SEED` which ones.
 */
import { isObject } from '../../lib/base/json.js'
import { Chance } from '../../addons/sim/chance.js'
import { seed } from './seed.js'

const share = Number(process.env['SHARE'] ?? 1)

/** Ends the name of a test, so that a failure can be replayed. */
export const replay = `(SEED=${seed} SHARE=${share})`

const always: readonly unknown[] = ['', '__proto__']

const texts = [
  '',
  '__proto__',
  'constructor',
  'toString',
  'x'.repeat(65),
  'x'.repeat(257),
  '\ud800',
  '\0\n\u001b[2J',
  '_server/x',
  '-set',
  '-1'
]
const numbers = [0, -1, 1.5, 2 ** 53 - 1, 2 ** 53]
const shapes: readonly unknown[] = [null, true, [], {}, { toString: 0 }]

/** Returns each message, and its variants for this run. */
export function variantsOf<Message>(messages: readonly Message[]): Message[] {
  const chance = new Chance(seed)
  const some = <Odd>(odd: readonly Odd[]): Odd[] => odd.filter((one) => chance.next() < share || always.includes(one))
  const inner = (value: unknown): unknown[] => {
    if (!isObject(value)) return []
    const entries = Object.entries(value)
    const replaced = (at: number, entry: [string, unknown]): unknown => {
      const all = entries.map((one, i) => (i === at ? entry : one))
      return Array.isArray(value) ? all.map(([, item]) => item) : Object.fromEntries(all)
    }
    return entries.flatMap(([key, item], at) => [
      ...[...some(oddFor(item)), ...inner(item)].map((odd) => replaced(at, [key, odd])),
      // The names of a message's fields are fixed, and an unknown one is ignored.
      ...(Array.isArray(value) || messages.includes(value as Message) ? [] : some(texts)).map((odd) => replaced(at, [odd, item]))
    ])
  }
  return messages.flatMap((message) => [message, ...inner(message) as Message[]])
}

function oddFor(value: unknown): unknown[] {
  if (typeof value === 'string') return [...texts, 0, ...shapes]
  return ['text', ...typeof value === 'number' ? numbers : [0], ...shapes]
}

/** Returns the JSON of a message, with each placeholder such as `$me` replaced by its text. */
export function filled(message: unknown, words: Record<string, string>): string {
  return JSON.stringify(message).replace(/\$([a-z]+)/g, (all, word: string) => words[word] ?? all)
}
