/**
 * Tests which lists of follows a pub keeps for a reconnect, and how long lists travel.
 */
import test from 'tape'
import { limits } from '../../../lib/base/limits.js'
import { sessionOptions } from '../../../lib/host/core/options.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { Follows } from '../../../lib/protocol/signed/follows.js'
import { KeptFollows } from '../../../lib/protocol/signed/kept-follows.js'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { count, crowdOf } from './follow-stories.js'
import { ann, bob, carl, eve, Hand, hostOf, person, type Host, type HostOptions, type Person } from './hosts.js'
import { Line } from './line.js'
import { giveLives } from './summary-stories.js'

const keysOf = (length: number, digit = 'A'): string[] => Array.from({ length }, (_, i) => String(i).padStart(43, digit))
const listOf = (follow: string[]): object => ({ follow, unfollow: [], all: false })

/** A pub that offers sketches, and strangers who do so too. */
class Pub {
  readonly clock = new Clock()
  readonly host: Host

  constructor(options: HostOptions = {}) {
    this.host = hostOf(this.clock, carl, options)
    giveLives(this.clock, [this.host])
  }

  greet(stranger: Person): Hand {
    return new Hand(this.clock, this.host, stranger, { features: ['sketch'], proof: { follows: 6 }, follow: null, vector: null })
  }

  /** Sends a first list and any later follows, and leaves. */
  visit(stranger: Person, ...lists: string[][]): void {
    const hand = this.greet(stranger).tell({ lists: ['', ''] })
    for (const keys of lists) hand.tell(listOf(keys))
    hand.tell({ b: 'close' })
  }

  hasKept(stranger: Person): boolean {
    return this.greet(stranger).tell({ b: 'close' }).heard.some((frame) => 'lists' in frame && frame.lists[1] !== '')
  }
}

test("keeps a stranger's list of 10,000, and no longer one, even when it grows during the session", slow, (t) => {
  const pub = new Pub()
  pub.visit(ann, keysOf(10_000))
  pub.visit(bob, keysOf(10_001))
  pub.visit(eve, keysOf(1), keysOf(10_001))
  t.deepEqual([ann, bob, eve].map((one) => pub.hasKept(one)), [true, false, false])
  pub.greet(bob).tell({ lists: ['', ''] }).tell(listOf(keysOf(10_001)))
  t.notOk(pub.hasKept(bob), 'nor while its session is open')
  t.end()
})

test('forgets the oldest list when the lists exceed a tenth of bytesMax', (t) => {
  const kept = [1_000, 1_001].map((size) => {
    const pub = new Pub({ limits: { bytesMax: 10 * 2 * 44_000 } })
    for (const one of [ann, bob, ann]) pub.visit(one, keysOf(1_000))
    pub.visit(eve, keysOf(size))
    return [bob, ann, eve].map((one) => pub.hasKept(one))
  })
  t.deepEqual(kept, [[false, true, true], [false, false, true]])
  t.end()
})

test('keeps the other lists when one list is too large, or has made-up digits', (t) => {
  const pub = new Pub({ limits: { bytesMax: 1_000_000 } })
  pub.visit(ann, keysOf(10))
  pub.visit(bob, keysOf(3_000))
  pub.visit(eve, keysOf(10, 'α'))
  t.deepEqual([ann, bob, eve].map((one) => pub.hasKept(one)), [true, false, false])
  t.end()
})

test('keeps a bounded number of lists when many identities send empty ones', slow, (t) => {
  const pub = new Pub({ limits: { bytesMax: 400_000 } })
  const strangers = Array.from({ length: 41 }, (_, i) => person(`stranger ${i}`))
  for (const one of strangers) pub.visit(one, [])
  t.deepEqual(strangers.slice(0, 2).map((one) => pub.hasKept(one)), [false, true])
  t.end()
})

test('keeps 2,222 lists of 500 when the limits are the defaults', (t) => {
  const kept = new KeptFollows({ limits, log: { authorsSize: 0 } } as Replica)
  const follows = new Follows<string>(false)
  for (const key of keysOf(500)) follows.set(key, true)
  for (let i = 0; i <= 2_222; i += 1) {
    kept.keep(`phone ${i}`, follows)
    kept.pack(`phone ${i}`, follows)
  }
  t.deepEqual(['phone 0', 'phone 1'].map((host) => kept.of(host) !== null), [false, true])
  t.end()
})

test('sends no list when the last session is still open, or has changed the list, or the pub blocks a friend', (t) => {
  const { clock, host: pub } = new Pub()
  const phone = hostOf(clock, bob, { follow: [ann, carl, eve, ...crowdOf(100)] })
  pub.me.block(eve.id)
  const first = new Line(clock, phone, pub)
  clock.run(500)
  phone.me.block(carl.id)
  clock.run(500)
  const second = new Line(clock, phone, pub)
  first.last(500)
  const lines = [second.last(500), new Line(clock, count(phone, 1), pub).last(500)]
  t.deepEqual(lines.map(({ frames }) => frames.filter((frame) => 'follow' in frame)), [[], []])
  t.equal(pub.counter('n').value, 1)
  t.end()
})

test("does not hash a pub's long list when a phone with a shorter one returns", (t) => {
  const { clock, host: pub } = new Pub({ follow: [ann, bob, ...crowdOf(1_024)] })
  const phone = hostOf(clock, bob, { follow: [ann, carl, ...crowdOf(100)] })
  new Line(clock, phone, pub).last(500)
  pub.me.follow(eve.id)
  const { frames, bytes } = new Line(clock, phone, count(pub, 1)).last(500)
  t.deepEqual(frames.flatMap((frame) => ('lists' in frame ? [frame.lists[0] !== ''] : [])).filter(Boolean), [true])
  t.ok(bytes < 2_200, `${bytes} bytes`)
  t.equal(phone.counter('n').value, 1)
  t.end()
})

test('syncs in one connection of 32 kbit/s when the phone follows 6,000 people', slow, (t) => {
  const { clock, host: pub } = new Pub()
  const phone = hostOf(clock, bob, { follow: [...crowdOf(6_000), carl] })
  const { errors } = new Line(clock, phone, count(pub, 1), { bytesPerMs: 4 }).last(90_000)
  t.deepEqual([phone.counter('n').value, errors], [1, []])
  t.end()
})

test('sends nothing of a hidden identity when the peer sends its vector and a request before its follows', (t) => {
  const { clock, host } = new Pub()
  const options = { ...sessionOptions({}), hidden: new Set([ann.id]) }
  const hand = new Hand(clock, { createStream: () => count(host, 1).core.open(options, {}).stream }, bob, { follow: null })
  hand.tell({ w: { [`${ann.id}/old~0`]: 0 } }).tell({ follow: [], unfollow: [], all: true })
  clock.run(20_000)
  t.deepEqual([hand.changes.flatMap(({ n }) => n), JSON.stringify(hand.heard).includes(ann.id)], [['n'], false])
  t.end()
})
