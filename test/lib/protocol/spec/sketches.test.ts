/**
 * Tests that spec/sketches.md says enough about sketches: a second implementation computes the
 * page's test vector, and compares vectors with a store.
 */
import { readFileSync } from 'node:fs'
import test from 'tape'
import type { Have } from '../../../../lib/protocol/wire/message.js'
import { MessageReader } from '../../../../addons/sim/adversaries/message-reader.js'
import { plant } from '../../../sim/plant.js'
import { sketchesEverywhere } from '../../../sim/sketches-everywhere.js'
import { slow } from '../../../support/slow.js'
import {
  digestOf,
  halfSipHash,
  hashOf,
  hexOf,
  indexesOf,
  saltOf,
  SecondSketch,
  type Greeting,
  type Symbols
} from './second-sketch.js'
import { offer, sketchingStore, writersOf } from './sketching-store.js'

const page = readFileSync(new URL('../../../../spec/sketches.md', import.meta.url), 'utf8')
const example = /^## Symbols$.*?^```text\n(.*?)\n```/ms.exec(page)?.[1]?.split('\n') ?? []

test('gets the values that Linux publishes for HalfSipHash-1-3 when the second implementation hashes', (t) => {
  const hashes = [[], [0, 1], [0, 1, 2, 3]].map((bytes) => halfSipHash(Buffer.from(bytes), 0x03020100n, 0x07060504n))
  t.deepEqual(hashes, [0x5814c896n, 0xbc4b0e30n, 0x7e059ea6n])
  t.end()
})

test("gets the page's test vector when the second implementation computes it", (t) => {
  const items = ['α~1 2\n', 'β~2 3 5-6 9-9\n', '😀~3 1 3-3\n']
  const hellos = [{ x: digestOf(items) }, offer]
  const salt = saltOf(hellos)
  const lines = items.map((item) => {
    const hash = hashOf(item, salt)
    return `item  ${JSON.stringify(item).padEnd(18)} ${hexOf(hash).replace(/.{8}/g, '$& ')} ${indexesOf(hash, 100).join(' ')}`
  })
  const have = JSON.stringify({ a: {}, ...new SecondSketch(items, hellos).send() })
  t.deepEqual(example, [...hellos.map(({ x }) => `x     ${x}`), `salt  ${salt}`, ...lines, have])
  t.end()
})

test("sends the have of the page's test vector when a store holds its items", (t) => {
  t.teardown(plant([sketchesEverywhere]))
  const { say } = sketchingStore({ 'α~1': [1, 2], 'β~2': [1, 2, 3, 5, 6, 9], '😀~3': [1, 3] })
  t.equal(JSON.stringify(say(offer)[1]), example.at(-1))
  t.end()
})

/** The second implementation lacks change 2 of the first `behind` writers, and the last `unknown` writers. */
function compare(count: number, behind: number, unknown: number) {
  const ids = writersOf(count)
  const { store, say } = sketchingStore(Object.fromEntries(ids.map((id, i) => [id, i < behind ? [1, 2] : [1]])))
  const own = ids.slice(0, count - unknown)
  const [hello, ...heard] = say(offer)
  const sketch = new SecondSketch(own.map((id) => `${id} 1\n`), [offer, hello as Greeting])
  let rounds = 0
  for (; sketch.equal === null; sketch.receive(heard.shift() as Symbols)) {
    const symbols = sketch.send()
    if (symbols === null) continue
    heard.push(...say({ a: {}, ...symbols }))
    rounds += 1
  }
  const rest = own.filter((id) => !sketch.equal?.includes(`${id} 1\n`))
  heard.push(...say({ a: Object.fromEntries(rest.map((id) => [id, 1])) }))
  const reader = new MessageReader()
  const changes = heard.flatMap((message) => reader.changes(message)).length
  const stated = heard.flatMap((message) => Object.keys((message as Partial<Have>).a ?? {})).length
  return { rounds, equal: sketch.equal.length, stated, changes, lag: store.peers()[0]?.lag }
}

const cases = {
  'the vectors are equal': { count: 70, behind: 0, unknown: 0, rounds: 1, equal: 70 },
  'one entry differs': { count: 70, behind: 1, unknown: 0, rounds: 1, equal: 69 },
  'eight symbols are too few': { count: 150, behind: 8, unknown: 3, rounds: 2, equal: 139 },
  'whole vectors cost less': { count: 70, behind: 20, unknown: 30, rounds: 1, equal: 0 },
  'a round takes several messages': { count: 1_500, behind: 10, unknown: 260, rounds: 2, equal: 1_230 }
}

for (const [when, { count, behind, unknown, rounds, equal }] of Object.entries(cases)) {
  test(`agrees with the second implementation when ${when}`, count > 200 ? slow : {}, (t) => {
    const changes = behind + unknown
    t.deepEqual(compare(count, behind, unknown), { rounds, equal, stated: count - equal, changes, lag: changes })
    t.end()
  })
}

test('decides like the second implementation when any number of entries differ', slow, (t) => {
  const outcomes = new Set<string>()
  for (let behind = 2; behind < 40; behind += 1) {
    const { rounds, equal, stated, changes } = compare(80, behind, 0)
    t.deepEqual([stated, changes], [80 - equal, behind])
    outcomes.add(equal === 0 ? 'whole' : `${rounds} rounds`)
  }
  t.deepEqual([...outcomes].sort(), ['1 rounds', '2 rounds', '3 rounds', 'whole'])
  t.end()
})
