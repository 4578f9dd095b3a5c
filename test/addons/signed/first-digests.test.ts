/**
 * Tests what a first sync and a reconnect of signed stores cost, and when their digests are compared.
 */
import test from 'tape'
import type { Frame } from '../../../index.js'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { count } from './follow-stories.js'
import { ann, bob, carl, give, Hand, hostOf, person, seal, type Host, type Person } from './hosts.js'
import { Line } from './line.js'
import { equalHosts, giveLives } from './summary-stories.js'

const peopleOf = (length: number): Person[] => Array.from({ length }, (_, i) => person(`writer ${i}`))

function post(clock: Clock, pub: Host, people: Person[], seq: number): void {
  const body = [1024 * clock.date(), 'Soup at noon?']
  const rowOf = ({ id }: Person) => ({ seq, name: `${id}/post/${seq}`, expire: 0, body })
  give(clock, pub, people.map((one) => seal(one, `${one.id}/0123456789~0loyw3v283jlxpt2ps`, 'register', [rowOf(one)])))
}

/** The digits of symbols in each message of the digest comparison. */
function symbolsIn({ frames }: Line): (number | undefined)[] {
  return frames.flatMap((frame) => ('digests' in frame ? [frame.sums?.length] : []))
}

const withoutClaim = (frame: Frame): Frame => ('a' in frame ? { ...frame, y: undefined } as unknown as Frame : frame)

test('takes 275 kB for a first sync, 2.2 kB for one post and 25 kB for thirty when a phone follows 500', slow, (t) => {
  const [clock, people] = [new Clock(), peopleOf(500)]
  const options = { random: () => 0.5 }
  const [phone, pub] = [hostOf(clock, bob, { follow: people, ...options }), hostOf(clock, carl, options)]
  for (const [seq, writers, bytesMax] of [[1, 500, 275_000], [2, 30, 25_000], [3, 1, 2_200]] as const) {
    post(clock, pub, people.slice(0, writers), seq)
    // The first sync outlasts `timeoutMs` on this line, and its frames outlast several pings.
    const line = new Line(clock, phone, pub, { bytesPerMs: 2 }).last(180_000)
    const posts = people.filter(({ id }) => phone.register(`${id}/post/${seq}`).value !== undefined)
    t.deepEqual([posts.length, symbolsIn(line), line.errors], [writers, [16, 16], []])
    t.ok(line.bytes <= bytesMax, `${line.bytes} bytes`)
  }
  t.end()
})

test('compares the digests by one symbol when a newcomer follows more people after its first catch-up', slow, (t) => {
  const [clock, people] = [new Clock(), peopleOf(30)]
  const [phone, pub] = [hostOf(clock, bob, { follow: people.slice(0, 2) }), hostOf(clock, carl)]
  post(clock, pub, people, 1)
  const line = new Line(clock, phone, pub)
  clock.run(1_000)
  for (const { id } of people) phone.me.follow(id)
  t.deepEqual(symbolsIn(line.last(30_000)), [16, 16])
  t.end()
})

for (const claims of [true, false]) {
  test(`gets a withheld post within 30 seconds of the last change when the relay ${claims ? '' : 'never '}claims`, slow, (t) => {
    // The catch-up ends at several moments between two pings.
    for (const bytesPerMs of [Infinity, 3, 2, 1.5, 1]) {
      const clock = new Clock()
      const [phone, pub] = [hostOf(clock, bob), hostOf(clock, carl)]
      giveLives(clock, [pub], 20)
      // The pub is told that the phone has the first post, and so withholds it.
      const author = `${ann.id}/a~1`
      const rows = [{ seq: 1, name: 'withheld', body: 1 }, { seq: 2, name: 'later', body: 1 }]
      give(clock, pub, [seal(ann, author, 'counter', rows)])
      const edit = (frame: Frame, from: unknown): Frame[] => {
        const told = from === phone && 'a' in frame ? { ...frame, a: { ...frame.a, [author]: 1 } } : frame
        return [claims ? told : withoutClaim(told)]
      }
      const line = new Line(clock, phone, pub, { bytesPerMs, edit })
      for (let ms = 0; ms < 60_000 && phone.counter('later').value + phone.counter('old').value < 21; ms += 100) clock.run(100)
      const before = phone.counter('withheld').value
      line.last(30_000)
      t.deepEqual([before, phone.counter('withheld').value], [0, 1], `${bytesPerMs} bytes a millisecond`)
    }
    t.end()
  })
}

test('compares the digests in the end when a peer never claims, and never stops writing', slow, (t) => {
  const clock = new Clock()
  const hosts = equalHosts(clock)
  hosts.forEach((host, i) => give(clock, host, [seal(ann, `${ann.id}/a~1`, 'counter', [{ seq: 1, name: 'm', body: 1 + i }])]))
  const line = new Line(clock, ...hosts, { edit: (frame) => [withoutClaim(frame)] })
  for (let seconds = 0; seconds < 85; seconds += 1) {
    count(hosts[1], 1)
    clock.run(1_000)
  }
  t.deepEqual([hosts[0].counter('m').value, line.errors], [2, []])
  t.end()
})

test('ends the session when symbols of digests are not agreed on, cut, too many, or have a long tally', (t) => {
  const clock = new Clock()
  const [, pub] = equalHosts(clock)
  const sums = 'A'.repeat(16)
  const byeAfter = (fields: object, sketch = true): string | null => {
    return new Hand(clock, pub, ann, { proof: { follows: 0, sketch } }).tell({ digests: {}, ...fields }).bye
  }
  t.deepEqual([byeAfter({ sums }), byeAfter({ sums }, false)], [null, 'frame'])
  for (const fields of [{ sums: 'AAAA' }, { sums: sums + sums }, { sums, tally: Array.from({ length: 10 }, () => 0) }])
    t.equal(byeAfter(fields), 'frame')
  t.end()
})
