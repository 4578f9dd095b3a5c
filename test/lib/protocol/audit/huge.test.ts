/**
 * Measures the messages and bytes of audits: at a first sync, after a large loss, and to find one
 * wrong name. With NAMES=1000000 that name is one of a million.
 */
import test from 'tape'
import type { Replica } from '../../../../lib/protocol/replica/replica.js'
import { CounterKind } from '../../../../lib/protocol/kinds/counter.js'
import { integer } from '../../../../lib/protocol/kinds/numbers.js'
import type { Author } from '../../../../lib/protocol/log/author.js'
import type { Change } from '../../../../lib/protocol/log/change.js'
import { Network } from '../../../../addons/entries/sim.js'
import type { SimHost } from '../../../../addons/entries/sim.js'
import { replicaOf } from '../../../../addons/sim/checks/check.js'
import { messagesIn } from '../../../../addons/sim/adversaries/message-reader.js'
import { slow } from '../../../support/slow.js'

/** What went over a link: all bytes, the messages of audits with their bytes, and changes. */
type Cost = { bytes: number; words: number; wordBytes: number; changes: number; audits: Audited[] }

/** The messages of one audit. */
type Audited = { salt: number; words: number; bytes: number }

const counter = new CounterKind(integer)

const count = 10_000

class Pair {
  readonly network = new Network({ seed: 1, links: { bytesPerMs: 10_000 } })
  readonly full: SimHost
  readonly other: SimHost
  private cost: Cost = { bytes: 0, words: 0, wordBytes: 0, changes: 0, audits: [] }

  constructor(count: number, audit = true) {
    this.full = this.network.add('full', { audit })
    this.other = this.network.add('other', { audit })
    for (let i = 0; i < count; i += 1) this.full.store.counter(`calls-${i}`).increment()
    this.network.watch({ chunk: (_, __, bytes) => this.see(bytes) })
  }

  /** What a first sync costs, with a minute for audits after it. */
  join(): Cost {
    this.network.link('full', 'other')
    return this.run(60_000)
  }

  /** The other host gets one change, and wrongly believes that it holds all before it. Only an audit can find that. */
  deceive(): void {
    const [full, other] = [this.full, this.other].map(({ store }) => replicaOf(store)) as [Replica, Replica]
    const last = [...full.log.cells()].at(-1) as Change
    const author = other.log.meet(full.own.id) as Author
    other.learn({
      author,
      seq: last.seq,
      kind: counter,
      text: last.name.text,
      part: '',
      expire: null,
      known: null,
      body: counter.encode(last.body),
      from: 0,
      repairs: null,
      permit: null
    })
    author.held.raise(last.seq)
  }

  /** What it costs to repair a host that lost such names without noticing. */
  lose(isLost: (name: string) => boolean): Cost {
    const { log } = replicaOf(this.other.store)
    for (const change of [...log.cells()]) if (isLost(change.name.text)) log.drop(change)
    return this.run(60_000)
  }

  get equal(): boolean {
    const [full, other] = [this.full, this.other].map(({ store }) =>
      [...replicaOf(store).log.cells()].map(({ author, name, seq }) => `${author.id} ${name.text} ${seq}`).sort()
    )
    return full?.join() === other?.join()
  }

  private run(ms: number): Cost {
    this.cost = { bytes: 0, words: 0, wordBytes: 0, changes: 0, audits: [] }
    this.network.run(ms)
    return this.cost
  }

  private see(bytes: Uint8Array): void {
    this.cost.bytes += bytes.length
    for (const message of messagesIn(bytes)) {
      if ('c' in message) this.cost.changes += message.q.length
      if (!('g' in message) || 't' in message) continue
      this.cost.words += 1
      const { length } = JSON.stringify(message)
      this.cost.wordBytes += length
      const { audits } = this.cost
      const [, salt] = message.g
      if (audits.at(-1)?.salt !== salt) audits.push({ salt, words: 0, bytes: 0 })
      const last = audits.at(-1) as Audited
      last.words += 1
      last.bytes += length
    }
  }
}

test('a first sync costs as much with audits as without, except for the checksums in pings', slow, (t) => {
  const [audited, plain] = [true, false].map((audit) => {
    const pair = new Pair(count, audit)
    const cost = pair.join()
    t.ok(pair.equal)
    return cost
  }) as [Cost, Cost]
  t.deepEqual([audited.words, audited.changes, plain.changes], [0, count, count], 'no audit begins')
  t.ok(audited.bytes <= plain.bytes + 2_500, `${audited.bytes} bytes, ${plain.bytes} without, however many names there are`)
  t.end()
})

test('repairing a host that lost everything costs little more than a first sync', slow, (t) => {
  const first = new Pair(count)
  const sync = first.join()
  const lost = first.lose(() => true)
  t.ok(first.equal)
  const deceived = new Pair(count)
  deceived.deceive()
  const lied = deceived.join()
  t.ok(deceived.equal)
  for (const [name, { bytes, words, wordBytes, changes }] of Object.entries({ lost, lied })) {
    t.ok(changes <= count, 'each change is sent once')
    t.ok(words <= 8 && wordBytes <= 2_000, `${name}: ${words} words, of ${wordBytes} bytes`)
    t.ok(bytes <= 1.05 * sync.bytes, `${bytes} bytes, ${sync.bytes} of a first sync`)
  }
  t.end()
})

test('each host sends its content at most once when one of them lost every second name', slow, (t) => {
  const pair = new Pair(count)
  pair.join()
  const { changes } = pair.lose((name) => /[02468]$/.test(name))
  t.ok(pair.equal)
  t.ok(changes <= 1.5 * count, `${changes} changes`)
  t.end()
})

test('repairs one wrong name in two round trips of about 900 bytes, by sending a 4,096th of the names both ways', slow, (t) => {
  const more = process.env.NAMES === undefined ? [] : [Number(process.env.NAMES)]
  for (const names of [1_000, count, ...more]) {
    const pair = new Pair(names)
    pair.join()
    const cost = pair.lose((name) => name === 'calls-7')
    t.ok(pair.equal)
    t.ok(cost.changes <= 10 + 3 * names / 4_096, `of ${names} names: ${cost.changes} changes`)
    const found = cost.audits.at(-1) as Audited
    t.ok(found.words === 4 && found.bytes <= 1_000, `${found.words} words, ${found.bytes} bytes`)
    t.ok(
      cost.words <= 8,
      `${cost.words} with audits that found nothing, because parts that changed within two rounds are not compared`
    )
  }
  t.end()
})
