/**
 * Computes the opening of two signed stores as spec/signed-stores.md describes it, and compares
 * that with their frames.
 */
import test from 'tape'
import type { Frame } from '../../../../index.js'
import { crowdOf, tapped } from '../../../addons/signed/follow-stories.js'
import { ann, bob, carl, give, hashOf, hostOf, meet, seal, type Person } from '../../../addons/signed/hosts.js'
import { Clock } from '../../../support/clock.js'
import { digestOf, SecondSketch, type Greeting, type Symbols } from './second-sketch.js'

const ids = Array.from({ length: 10 }, (_, i) => `${ann.id}/a~${i}`)
const [phoneList, pubList] = [[ann, bob, ...crowdOf(70)], [ann, bob, carl, ...crowdOf(140).slice(9)]]

/** Ann's first life has signed two bodies under one seq. The phone holds 1, and the pub 2. */
const bodyOf = (id: string, end: number): number => (id === ids[0] ? 1 + end : 1)

/** The frames of the phone and of the pub in their second session. */
function reconnect(): [Frame[], Frame[]] {
  const clock = new Clock()
  const hosts = [
    hostOf(clock, bob, { follow: phoneList, random: () => 0.5 }),
    hostOf(clock, carl, { follow: pubList, random: () => 0.25 })
  ] as const
  for (const [end, host] of hosts.entries()) {
    give(clock, host, ids.map((id) => seal(ann, id, 'counter', [{ seq: 1, name: 'n', body: bodyOf(id, end) }])))
  }
  meet(clock, ...hosts)
  const frames = tapped(...hosts)
  clock.run(11_000)
  return frames
}

const having = (key: string, frames: Frame[]): object[] => frames.flat().filter((message) => key in message)
const keysOf = (list: Person[]): string[] => list.map(({ id }) => id.slice(1, 44)).sort()
const listHashOf = (keys: string[]): string => digestOf(['false\n', ...keys.map((key) => `"${key}"\n`)])

test("sends the page's hashes and bits when the pub has kept the phone's follows", (t) => {
  const [[phone, pub], phoneKeys, pubKeys] = [reconnect(), keysOf(phoneList), keysOf(pubList)]
  const answered = phoneKeys.filter((key) => pubKeys.includes(key))
  t.deepEqual(having('lists', phone), [{ lists: [phoneKeys, answered].map(listHashOf) }])
  t.deepEqual(having('lists', pub), [{ lists: [pubKeys, phoneKeys].map(listHashOf) }])
  const bytes = Buffer.alloc(phoneKeys.length / 8)
  for (const [i, key] of phoneKeys.entries()) {
    if (!pubKeys.includes(key)) bytes.writeUInt8(bytes.readUInt8(Math.floor(i / 8)) + 2 ** (i % 8), Math.floor(i / 8))
  }
  t.deepEqual(having('follow', [...phone, ...pub]), [{ follow: [], unfollow: [], all: false, lacks: bytes.toString('base64') }])
  t.end()
})

test("sends the page's symbols of vector and digests when only one digest differs", (t) => {
  const [phone, pub] = reconnect()
  const hellos = [phone[0], pub[0]] as Greeting[]
  t.deepEqual(having('a', phone)[0], { a: {}, ...new SecondSketch(ids.map((id) => `${id} 1\n`), hellos).send() })
  const digests = ids.map((id) => [id, hashOf(hashOf(JSON.stringify([id, 1, 'counter', 'n', '', null, 1])))] as const)
  const lineOf = (entry: readonly string[]): string => `${entry.join(' ')}\n`
  const sketch = new SecondSketch(digests.map(lineOf), hellos, 1)
  const [expected, theirs] = [[] as object[], having('digests', pub)]
  for (; sketch.equal === null; sketch.receive(theirs.shift() as Symbols)) expected.push({ digests: {}, ...sketch.send() })
  const rest = digests.filter((entry) => !sketch.equal?.includes(lineOf(entry)))
  t.deepEqual(having('digests', phone), [...expected, { digests: Object.fromEntries(rest) }])
  t.deepEqual([expected.length, rest.length], [2, 1])
  t.end()
})
