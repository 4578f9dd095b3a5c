/**
 * Adversaries that send invalid bytes, malformed messages or floods, or that misuse the connection.
 */
import { parseJson } from '../../../lib/base/parse-json.js'
import type { AdversaryLink } from './adversary-link.js'
import type { Behaviour, AdversaryContext, Row } from './context.js'

const encoder = new TextEncoder()

/** Sends invalid JSON, invalid UTF-8, half frames and frames without an end. */
export function babbler(context: AdversaryContext): Behaviour {
  const { chance } = context
  const noises = [
    () => Uint8Array.from({ length: chance.whole(1, 300) }, () => chance.whole(0, 255)),
    () => encoder.encode('\n'.repeat(chance.whole(1, 1_000))),
    () => encoder.encode(`${'['.repeat(chance.whole(1, 200_000))}\n\n`),
    () => encoder.encode(`{"m":${'['.repeat(50_000)}${']'.repeat(50_000)}}\n\n`),
    () => encoder.encode('{"a":{},"u"'),
    () => encoder.encode('"'.padEnd(chance.pick([1_000, 400_000]), 'x')),
    () => encoder.encode('\uFEFF{"a":{},"u":0}\n\n'),
    () => Uint8Array.of(0xff, 0xfe, 10, 10)
  ]
  return {
    act: (link) => {
      for (let i = chance.whole(1, 4); i > 0; i -= 1) link.sayBytes(chance.pick(noises)())
    }
  }
}

/** Builds valid messages, and replaces some of their values with invalid ones. */
export function mangler(context: AdversaryContext): Behaviour {
  const { chance } = context
  return {
    act: (link) => {
      const seq = context.nextSeq
      const { kind, part } = context.anyName()
      const proper: object[] = [
        { a: { [context.author]: seq }, d: { [context.author]: [[seq + 2, seq + 3]] }, u: link.said, r: { room: 1 }, y: true },
        { t: [seq, 0, 0] },
        { w: { [context.author]: 0 }, n: [['counter', 'x']] },
        { m: [1] },
        { b: 'close' },
        { zz: 1 },
        ...Array.from({ length: 8 }, () => {
          const row = { seq, name: `${context.name}${seq}`, part, body: context.bodyOf(kind, part, seq) }
          return context.changes(context.author, kind, [row])
        })
      ]
      const message = mangled(context, chance.pick(proper), 0.2) as object
      link.say(chance.odds(0.2) ? [message, { zz: 1 }] : message)
    }
  }
}

/** Returns a random value that is likely to break a parser. */
function invalidValue({ chance }: AdversaryContext): unknown {
  return chance.pick([
    null,
    true,
    -1,
    -0,
    1.5,
    2 ** 53,
    1e308,
    '',
    '__proto__',
    'constructor',
    '\u0000\u001b',
    '\ud800',
    'é'.repeat(100),
    '"\\'.repeat(120),
    'x'.repeat(300),
    {},
    [],
    [[]],
    [null],
    { length: 3 },
    parseJson('{"__proto__":{"a":1}}'),
    { toJSON: 1 },
    deep(chance.pick([10, 63, 64, 65, 2_000])),
    'x'.repeat(20_000)
  ])
}

function deep(levels: number): unknown {
  let value: unknown = 1
  for (let i = 0; i < levels; i += 1) value = i % 2 === 0 ? [value] : { a: value }
  return value
}

/** Returns a copy of `value` with some parts replaced at random. */
function mangled(context: AdversaryContext, value: unknown, odds: number): unknown {
  const { chance } = context
  if (chance.odds(odds)) return invalidValue(context)
  if (typeof value !== 'object' || value === null) return value
  const lower = odds * 0.7
  if (Array.isArray(value)) return value.map((item) => mangled(context, item, lower))
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => {
      return [chance.odds(0.02) ? '__proto__' : key, mangled(context, item, lower)]
    })
  )
}

/**
 * Floods the host with new names, parts and authors, with unknown kinds and with invalid changes.
 */
export function flooder(context: AdversaryContext): Behaviour {
  const { chance } = context
  let made = 0
  const fresh = (): string => {
    made += 1
    return `${context.name}-${made}`
  }
  const many = <Item>(length: number, make: () => Item): Item[] => Array.from({ length }, make)
  const own = (kind: string, count: number, row: () => Omit<Row, 'seq'>): object => {
    return context.changes(context.author, kind, many(count, () => ({ seq: context.nextSeq, ...row() })))
  }
  const floods: ((link: AdversaryLink) => object)[] = [
    () => own('counter', 20, () => ({ name: fresh(), body: [1, 0] })),
    () => own('set', 20, () => ({ name: context.name, part: `=${fresh()}`, body: [1, {}] })),
    () => many(20, () => context.changes(`${fresh()}~1`, 'counter', [{ seq: 1, name: context.name, body: [1, 0] }])),
    () => many(20, () => context.changes(`${fresh()}~1`, 'counter', [{ seq: 1, name: context.name, body: 'no body' }])),
    () => own(`kind-${chance.whole(0, 9)}`, 10, () => ({ name: fresh(), body: 'x'.repeat(1_000) })),
    (link) => ({ a: Object.fromEntries(many(100, () => [`${fresh()}~1`, chance.whole(1, 1e9)])), u: link.said }),
    () => many(1_000, () => ({ t: [chance.whole(1, 1e9), 0, 0] }))
  ]
  return {
    act: (link) => {
      link.say(chance.pick(floods)(link))
    }
  }
}

/** Never reads, but keeps requesting all changes. */
export function staller(context: AdversaryContext): Behaviour {
  return {
    reads: false,
    act: (link) => {
      link.say({ w: Object.fromEntries([...context.traffic.authors.keys()].map((author) => [author, 0])) })
      link.say({ t: [context.nextSeq, 0, 0] })
    }
  }
}

/** Connects and disconnects repeatedly, sometimes before its hello or in the middle of a frame. */
export function flapper(context: AdversaryContext): Behaviour {
  const { chance } = context
  return {
    open: (link) => {
      if (chance.odds(0.7)) context.hello(link)
      if (chance.odds(0.5)) link.sayBytes(encoder.encode('{"a":{"x'))
    },
    act: (link) => link.drop(chance.odds(0.7))
  }
}
