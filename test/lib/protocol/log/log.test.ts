/**
 * Compares the log with a Map of cells, and iterates over it during updates. Also tests SHA-256,
 * author ids and UTF-8 lengths.
 */
import { createHash } from 'node:crypto'
import * as fc from 'fast-check'
import test from 'tape'
import { isHost, isLife, readAuthor, type Author } from '../../../../lib/protocol/log/author.js'
import { isLive, isSame, type Change } from '../../../../lib/protocol/log/change.js'
import { Log } from '../../../../lib/protocol/log/log.js'
import { sha256 } from '../../../../lib/base/sha256.js'
import { bytesOf, exceeds, isWellFormed } from '../../../../lib/base/utf8.js'
import { heapAfterGc } from '../../../support/gc.js'
import { character, holds } from '../../../support/property.js'
import { slow } from '../../../support/slow.js'

type Write = { kind: string; name: string; part: string; by: number; late: boolean; again: boolean }

const write: fc.Arbitrary<Write> = fc.record({
  kind: fc.constantFrom('counter', 'counter:bigint', '__proto__'),
  name: fc.constantFrom('a', 'b', '__proto__', 'constructor'),
  part: fc.constantFrom('', '', '=x', '__proto__'),
  by: fc.nat(12),
  late: fc.boolean(),
  again: fc.boolean()
})
const writes = fc.array(write, { maxLength: 150, size: 'max' })

/** A log, and a model of its contents. */
class Pair {
  readonly log = new Log([0, 0])
  readonly cells = new Map<string, Change>()
  private readonly seqs = new Map<Author, number>()

  author(by: number): Author {
    return this.log.meet(`h${by}~1`) as Author
  }

  /**
   * Writes as the replica does. With `late`, a new cell gets a seq that was skipped earlier. With
   * `again`, an existing cell keeps its seq.
   */
  write({ kind, name, part, by, late, again }: Write): Change {
    const author = this.author(by)
    const text = this.log.names.find(kind, name) ?? this.log.names.add(kind, name)
    const old = text.find(author, part)
    const last = this.seqs.get(author) ?? 0
    const seq = late && old === undefined && last > 0 ? last - 1 : again && old !== undefined ? old.seq : last + 2
    if (seq > last) this.seqs.set(author, seq)
    const taken = [...this.cells.values()].some((change) =>
      !isSame(old, change) && change.author === author && change.seq === seq
    )
    if (taken || seq === 0) return this.write({ kind, name, part, by, late: false, again: false })
    const change = this.log.put(author, seq, text, part, null, seq, 1, old)
    this.cells.set(keyOf(change), change)
    return change
  }

  drop(at: number): void {
    const change = [...this.cells.values()][at % this.cells.size] as Change
    this.cells.delete(keyOf(change))
    this.log.drop(change)
    this.log.release()
  }

  agrees(): boolean {
    const { log, cells } = this
    const live = [...cells.values()]
    const names = new Map(live.map(({ name }) => [name.id, name]))
    return log.size === live.length && live.every((change) => isLive(change) && isSame(find(log, change), change)) &&
      sameSet([...log.cells()], live) && sameSet(all(log.arrivals), live) &&
      isRising(all(log.arrivals).map(({ arrival }) => arrival)) &&
      [...log.everyAuthor()].every((author) => this.agreesOn(author, live)) &&
      [...names.values()].every((name) =>
        sameSet(name.cells(), live.filter((change) => change.name.id === name.id)) && name.size === name.cells().length
      )
  }

  private agreesOn(author: Author, live: Change[]): boolean {
    const its = live.filter((change) => change.author === author)
    const series = all(author.series)
    return sameSet(series, its) && isRising(series.map(({ seq }) => seq)) &&
      author.highest === Math.max(0, ...its.map(({ seq }) => seq))
  }
}

function keyOf({ name, part, author }: Change): string {
  return JSON.stringify([name.kind, name.text, part, author.id])
}

function find(log: Log, { name, author, part }: Change): Change | undefined {
  return log.names.find(name.kind, name.text)?.find(author, part)
}

function all(order: { after(rank: number, each: (change: Change) => boolean): boolean }): Change[] {
  const told: Change[] = []
  order.after(0, (change) => told.push(change) > 0)
  return told
}

function sameSet(a: readonly Change[], b: readonly Change[]): boolean {
  return a.length === b.length && new Set([...a, ...b].map(({ row }) => row)).size === a.length
}

function isRising(numbers: number[]): boolean {
  return numbers.every((n, i) => i === 0 || (numbers[i - 1] as number) < n)
}

test('holds the latest change in every cell, and lists the same changes in every index, after random writes', async (t) => {
  await holds(
    t,
    'cells, names, arrivals and series agree with a map',
    fc.property(writes, (list) => {
      const pair = new Pair()
      for (const one of list) pair.write(one)
      return pair.agrees()
    }),
    300
  )
  await holds(
    t,
    'and at every step on the way',
    fc.property(fc.array(write, { maxLength: 40 }), (list) => {
      const pair = new Pair()
      return list.every((one) => isLive(pair.write(one)) && pair.agrees())
    }),
    100
  )
})

test('keeps the indexes correct when many changes are overwritten and dropped between reads', slow, (t) => {
  const pair = new Pair()
  for (let i = 0; i < 30_000; i += 1) {
    pair.write({ kind: 'counter', name: `n${(i * i) % 53}`, part: '', by: i % 2, late: false, again: i % 11 === 0 })
    // More overwrites come between two drops than may wait to be indexed.
    if (i % 9_000 > 8_950) pair.drop(i)
  }
  t.ok(pair.cells.size > 50, `${pair.cells.size} cells`)
  t.ok(pair.agrees())
  t.end()
})

test('keeps the counts unchanged when a change overwrites another in its cell', (t) => {
  const log = new Log([0, 0])
  const author = log.meet('α~1') as Author
  const name = log.names.add('counter', 'n')
  const first = log.put(author, 1, name, '', null, 1, 0, undefined)
  const second = log.put(author, 2, name, '', null, 2, 0, first)
  t.equal(second.row, first.row)
  const { seq, part, expire, body, arrival, from } = second
  t.deepEqual({ seq, part, expire, body, arrival, from }, { seq: 2, part: '', expire: null, body: 2, arrival: 2, from: 0 })
  t.equal(name.find(author, '')?.row, second.row)
  t.equal(name.find(author, '='), undefined, 'another part is another cell')
  t.equal(log.size, 1)
  t.equal(name.size, 1)
  t.equal(log.end, 2, 'arrivals count both')
  t.equal(author.highest, 2)
  t.end()
})

test('finds all cells of a name with eight cells (a linked list) and with nine (an index)', (t) => {
  for (const count of [8, 9, 10, 200]) {
    const log = new Log([0, 0])
    const name = log.names.add('counter', 'n')
    const put = (by: number, part: string, seq: number): Change => {
      const author = log.meet(`h${by}~1`) as Author
      return log.put(author, seq, name, part, null, 0, 0, name.find(author, part))
    }
    for (let i = 0; i < count; i += 1) put(i >> 1, i % 2 === 0 ? '' : '=', i % 2 + 1)
    const { index } = name as unknown as { index: object | null }
    t.equal(index !== null, count > 8, `${count} cells`)
    const latest = Array.from({ length: count }, (_, i) => put(i >> 1, i % 2 === 0 ? '' : '=', i % 2 + 3))
    t.equal(name.size, count)
    t.ok(sameSet([...name.cells()], latest), 'after each was written again, each is told once')
    t.ok(latest.every((change) => isSame(name.find(change.author, change.part), change)), 'and found')
    t.equal(name.find(log.meet('stranger~1') as Author, ''), undefined)
    t.equal(name.find(log.meet('h0~1') as Author, 'other'), undefined)
  }
  t.end()
})

test('finds the cells of one author with many parts, and of many authors with one part', (t) => {
  const log = new Log([0, 0])
  const name = log.names.add('set', 's')
  const one = log.meet('one~1') as Author
  const changes: Change[] = []
  for (let i = 0; i < 100; i += 1) changes.push(log.put(one, i + 1, name, `=${i}`, null, 0, 0, undefined))
  for (let i = 0; i < 100; i += 1) changes.push(log.put(log.meet(`h${i}~1`) as Author, 1, name, '', null, 0, 0, undefined))
  t.ok(changes.every((change) => isSame(name.find(change.author, change.part), change)))
  t.ok(sameSet([...name.cells()], changes))
  t.equal(name.find(one, ''), undefined)
  t.end()
})

/** The sorted keys of the cells that an iteration visited. */
function walked(walk: Iterator<Change>, between: () => void): string[] {
  const keys: string[] = []
  for (let step = walk.next(); step.done !== true; step = walk.next()) {
    keys.push(keyOf(step.value))
    between()
  }
  return keys
}

test('visits each initial cell exactly once when cells are written during the iteration', async (t) => {
  await holds(
    t,
    'old cells once, new ones at most once',
    fc.property(
      fc.array(write, { maxLength: 80, size: 'max' }),
      fc.array(write, { maxLength: 80, size: 'max' }),
      fc.integer({ min: 1, max: 4 }),
      (before, during, pace) => {
        const pair = new Pair()
        for (const one of before) pair.write(one)
        const there = [...pair.cells.keys()]
        const rest = [...during]
        const keys = walked(pair.log.cells(), () => {
          for (const one of rest.splice(0, pace)) pair.write(one)
        })
        const seen = new Set(keys)
        return seen.size === keys.length && there.every((key) => seen.has(key)) && keys.every((key) => pair.cells.has(key))
      }
    ),
    500
  )
})

test('continues an iteration when a linked list of cells becomes an index during it', (t) => {
  const log = new Log([0, 0])
  const name = log.names.add('counter', 'n')
  const put = (by: number): Change => log.put(log.meet(`h${by}~1`) as Author, 1, name, '', null, 0, 0, undefined)
  const old = Array.from({ length: 8 }, (_, i) => put(i))
  const walk = log.cells()
  const told = [walk.next().value as Change]
  for (let i = 8; i < 20; i += 1) put(i)
  told.push(...walk)
  t.ok(old.every((change) => told.filter((other) => isSame(other, change)).length === 1))
  t.end()
})

test('does not list freed rows again when a missing change arrives', (t) => {
  const log = new Log([0, 0])
  const [author, other] = ['α~1', 'β~1'].map((id) => log.meet(id)) as [Author, Author]
  const put = (by: Author, seq: number): Change =>
    log.put(by, seq, log.names.add('counter', `${by.id} ${seq}`), '', null, 0, 0, undefined)
  // These changes fill one block of rows, which is then replaced. Other changes stay, so that stale
  // entries are not cleaned yet.
  const ended = [put(other, 1), ...Array.from({ length: 1_023 }, (_, i) => put(author, i + 2))]
  for (let seq = 1_025; seq < 9_000; seq += 1) put(author, seq)
  for (const change of ended) log.drop(change)
  log.release()
  put(author, 1)
  t.deepEqual(all(author.series).slice(0, 2).map(({ seq }) => seq), [1, 1_025])
  t.end()
})

test('movedSince lists exactly the changed authors that have live changes, latest first', async (t) => {
  const act = fc.record({ by: fc.nat(8), touch: fc.boolean() })
  const some = fc.subarray([0, 1, 2, 3, 4, 5, 6, 7, 8])
  await holds(
    t,
    'from any moment on',
    fc.property(fc.array(act, { maxLength: 60 }), fc.nat(60), some, (acts, since, dead) => {
      const log = new Log([0, 0])
      const order: number[] = []
      for (const { by } of acts) {
        const author = log.meet(`h${by}~1`) as Author
        if (!dead.includes(by) && author.series.size === 0)
          log.put(author, 1, log.names.add('counter', `n${by}`), '', null, 0, 0, undefined)
        log.touch(author)
        order.push(by)
      }
      if (log.moves !== order.length) return false
      const expected = [...new Set(order.slice(since).reverse())].filter((by) => !dead.includes(by)).map((by) => `h${by}~1`)
      return JSON.stringify([...log.movedSince(since)].map(({ id }) => id)) === JSON.stringify(expected)
    }),
    500
  )
})

test('adds each author once, numbers authors in order, and rejects an invalid id', (t) => {
  const log = new Log([0, 0])
  const first = log.meet('α~1')
  t.equal(log.meet('α~1'), first)
  t.equal(log.author('α~1'), first)
  t.equal(log.author('β~1'), undefined, 'to ask for one is not to meet it')
  t.equal(first?.number, 1)
  t.equal(log.meet('α~2')?.number, 2, 'another life is another author')
  t.equal(log.meet('α'), null)
  t.equal(log.meet('constructor~1')?.host, 'constructor')
  t.equal(log.authorsSize, 3)
  t.deepEqual([...log.everyAuthor()].map(({ id }) => id), ['α~1', 'α~2', 'constructor~1'])
  t.equal(first?.highest, 0, 'and of one who wrote nothing the highest seq is 0')
  t.end()
})

test('accepts as a host 1–64 bytes of well-formed Unicode without "~" and control characters', (t) => {
  const proper = [
    'α',
    'a'.repeat(64),
    'ä'.repeat(32),
    '😀'.repeat(16),
    ' ',
    'a b',
    '__proto__',
    '3',
    'a.b:80',
    '\u2028',
    'é',
    'e\u0301'
  ]
  const improper: unknown[] = [
    '',
    'a'.repeat(65),
    'ä'.repeat(33),
    'ä'.repeat(32) + 'a',
    '😀'.repeat(16) + 'a',
    '~',
    'a~b',
    'a\n',
    '\u0000',
    'a\u001fb',
    '\u007f',
    '\u0085',
    '\u009f',
    '\ud83d',
    'a\ude00',
    '\ude00\ud83d',
    '\ud83d\ud83d\ude00',
    undefined,
    null,
    1,
    1n,
    {},
    ['a'],
    Symbol('a')
  ]
  for (const host of proper) t.ok(isHost(host), JSON.stringify(host))
  for (const host of improper) t.notOk(isHost(host), typeof host === 'string' ? JSON.stringify(host).slice(0, 40) : typeof host)
  t.end()
})

test('accepts as a life 1–32 characters of 0-9 and a-z', (t) => {
  for (const life of ['0', 'z', 'a1', '0'.repeat(32)]) t.ok(isLife(life), life)
  for (const life of ['', '0'.repeat(33), 'A', 'a-b', 'a~', 'a\n', 'é', ' ', '１', 7, null, undefined]) {
    t.notOk(isLife(life), JSON.stringify(life) ?? 'undefined')
  }
  t.end()
})

test('reads an author id as a host and a life with one "~" between them', async (t) => {
  t.deepEqual(readAuthor('α~1'), { host: 'α', life: '1' })
  t.deepEqual(readAuthor(`${'ä'.repeat(32)}~${'z'.repeat(32)}`), { host: 'ä'.repeat(32), life: 'z'.repeat(32) })
  const long = [`${'ä'.repeat(33)}~1`, `α~${'z'.repeat(33)}`]
  for (const id of ['', '~', 'α', 'α~', '~1', 'α~1~', 'α~1~2', 'α~~1', 'α~A', '\ud83d~1', 'a\n~1', ...long]) {
    t.equal(readAuthor(id), null, JSON.stringify(id).slice(0, 40))
  }
  await holds(
    t,
    'any proper host and life go together and come apart again',
    fc.property(
      fc.string({ unit: character, maxLength: 70 }),
      fc.string({ unit: fc.constantFrom(...'09az'), minLength: 1, maxLength: 32 }),
      (host, life) => {
        const read = readAuthor(`${host}~${life}`)
        return isHost(host) ? read?.host === host && read.life === life : read === null
      }
    ),
    500
  )
})

/** Strings with characters of every UTF-8 length, and with lone surrogates. */
const text = fc.string({ unit: fc.constantFrom('a', 'ß', '€', '😀', '\ud83d', '\ude00', '\0', '\uffff'), maxLength: 40 })

test('measures a text in UTF-8 bytes', async (t) => {
  await holds(t, 'as Buffer counts them', fc.property(text, (string) => bytesOf(string) === Buffer.byteLength(string)))
  t.deepEqual([1_365, 1_366].map((count) => bytesOf('€'.repeat(count))), [4_095, 4_098], 'also around 4 kB')
  await holds(
    t,
    'and exceeds looks at bytes, not characters',
    fc.property(text, fc.nat(130), (string, max) => {
      return exceeds(string, max) === Buffer.byteLength(string) > max
    })
  )
  t.notOk(exceeds('€€', 6), 'at the bound')
  t.ok(exceeds('€€', 5), 'one above')
  t.notOk(exceeds('', 0))
})

test('calls a text well-formed when it survives a round trip through UTF-8', async (t) => {
  await holds(
    t,
    'for pairs and halves in any order',
    fc.property(text, (string) => {
      return isWellFormed(string) === (Buffer.from(string).toString() === string)
    }),
    500
  )
})

/** The SHA-256 that the platform computes. */
function platform(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}

test('computes the same SHA-256 as the platform', async (t) => {
  const encoder = new TextEncoder()
  t.equal(
    sha256(encoder.encode('abc')),
    'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad',
    'FIPS 180-4, one block'
  )
  t.equal(
    sha256(encoder.encode('abcdbcdecdefdefgefghfghighijhijkijkljklmklmnlmnomnopnopq')),
    '248d6a61d20638b8e5c026930c3e6039a33ce45964ff2167f6ecedd419db06c1',
    'two blocks'
  )
  const wrong = Array.from({ length: 260 }, (_, length) => Uint8Array.from({ length }, (_, i) => (i * 131 + length) & 255))
    .filter((bytes) => sha256(bytes) !== platform(bytes))
  t.deepEqual(wrong.map(({ length }) => length), [], 'at every length up to 259')
  await holds(t, 'for any bytes', fc.property(fc.uint8Array({ maxLength: 5_000 }), (bytes) => sha256(bytes) === platform(bytes)))
  const million = new Uint8Array(1_000_000).fill(97)
  t.equal(sha256(million), platform(million), 'a million bytes')
  const view = new Uint8Array(new ArrayBuffer(300), 7, 100).fill(3)
  t.equal(sha256(view), platform(view), 'a view of something larger')
})

/** A log in which four authors have written `count` names in turn. Each body is the name's number. */
function logOf(count: number): Log {
  const log = new Log([0, 0])
  for (let i = 0; i < count; i += 1) {
    const author = log.meet(`h${i % 4}~1`) as Author
    log.put(author, 2 * i + 1, log.names.add('register', `n${i}`), '', null, i, i % 4, undefined)
  }
  return log
}

test('takes little memory when it has few changes', slow, (t) => {
  const before = heapAfterGc()
  const logs = Array.from({ length: 500 }, () => logOf(10))
  const bytes = (heapAfterGc() - before) / logs.length
  t.ok(bytes < 16_000, `${Math.round(bytes)} bytes`)
  t.end()
})

test('keeps every change when its tables grow', (t) => {
  for (const count of [6, 7, 16, 17, 512, 513, 768, 769, 1_024, 1_025]) {
    const log = logOf(count)
    const wrong = Array.from({ length: count }, (_, i) => i).filter((i) => {
      const author = log.author(`h${i % 4}~1`) as Author
      const isFoundBySeq = author.liveAt(2 * i + 1)?.name.text === `n${i}`
      return !isFoundBySeq || log.names.find('register', `n${i}`)?.find(author, '')?.body !== i
    })
    t.deepEqual(wrong, [], `${count} changes`)
  }
  t.end()
})
