/**
 * Tests that the migration script merges several hosts as blue-rings does, and imports the ring
 * into a store.
 */
import { once } from 'node:events'
import net, { type AddressInfo } from 'node:net'
import pull from 'pull-stream'
import test, { type Test } from 'tape'
import { bigint, createStore, link, type Store } from '../../index.js'
import { createServer } from '../../addons/entries/tcp.js'
import { doubleline } from '../../lib/protocol/wire/codec.js'
import { Merged, sumsOf } from '../../example/blue-rings/merged.js'
import type { Summary } from '../../example/blue-rings/transfer.js'
import type { Counting } from '../../example/blue-rings/wire.js'
import { Clock } from '../support/clock.js'
import { runExamplesOnSources } from '../support/examples-on-sources.mjs'
import { freePort } from '../support/loopback.js'
import { Program } from '../support/program.js'
import { storeAt } from '../support/stores.js'
import { projectWithExamples } from '../support/user-project.js'
import { ping, keepalive, said, heard, named, counts } from './blue-rings-packets.js'

runExamplesOnSources()
const { Transfer } = await import('../../example/blue-rings/transfer.js')

/** Several packets, taken in this order. */
function merged(now: number, ...messages: unknown[]): Merged {
  const all = new Merged()
  for (const message of messages) for (const one of heard([said(message)]).packets) all.take(one, now)
  return all
}

test('merges several hosts in any order: greatest totals, latest value, all removals and latest expiry', (t) => {
  const messages = [
    { n: 'calls', e: 100, c: [[1, [1, 'alpha', 10]], [1, [1, 'beta', 2]], [1, [2, 'beta', 7]]] },
    { n: 'calls', e: 300, c: [[1, [1, 'alpha', 8]], [1, [1, 'beta', 5]]] },
    { n: 'owner', e: 100, c: [[2, ['late', '9']]] },
    { n: 'owner', e: 100, c: [[2, ['early', '8']]] },
    { n: 'trunks', e: 100, c: [[3, [1, 'a']], [3, [1, 'b']]] },
    { n: 'trunks', e: 100, c: [[3, [2, 'b']]] }
  ]
  for (const order of [messages, [...messages].reverse()]) {
    const all = merged(50, ...order, ...order)
    t.deepEqual(sumsOf(counts(all, 'calls')), { plus: 15n, minus: 7n })
    t.equal(named(all, 'calls').expire, 300)
    t.deepEqual(named(all, 'owner').register, { value: 'late', stamp: 9n })
    t.deepEqual([...(named(all, 'trunks').elements?.removed ?? [])], ['b'])
  }
  t.end()
})

test('counts a ticket once when several hosts send it', (t) => {
  const said = [['2 1 alpha', '-1 2 alpha'], ['2 1 alpha', '2 1 beta'], [['1 alpha', 2], ['1 alpha', 3]]]
  const all = merged(50, ...said.map((tickets) => ({ n: 'x', t: tickets })))
  t.deepEqual(sumsOf(counts(all, 'x')), { plus: 6n, minus: 1n })
  t.end()
})

test('skips and records packets that arrive expired, as blue-rings does', (t) => {
  const all = merged(50, { n: 'calls', e: 49, c: [[1, [1, 'alpha', 10]]] }, { n: 'other', e: 50, c: [[1, [1, 'alpha', 1]]] })
  t.deepEqual([[...all.names.keys()], [...all.ended]], [['other'], ['calls']])
  t.end()
})

test('reports when a packet adds nothing new', (t) => {
  const all = new Merged()
  const take = (message: unknown): boolean[] => heard([said(message)]).packets.map((one) => all.take(one, 0))
  const messages = [
    { n: 'x', e: 100, c: [] },
    { n: 'x', e: 101, c: [] },
    { n: 'x', e: 100, c: [[1, [1, 'alpha', 1]]] },
    { n: 'x', e: 100, c: [[1, [1, 'alpha', 2]]] },
    { n: 'x', e: 100, c: [[2, ['v', '1']]] },
    { n: 'x', e: 100, c: [[3, [1, 'a']]] },
    { n: 'x', e: 100, c: [[3, [2, 'a']]] },
    { n: 'x', t: ['1 1 alpha'] }
  ]
  for (const message of messages) t.deepEqual([take(message), take(message)], [[true], [false]], JSON.stringify(message))
  t.end()
})

/** Stores in virtual time that an import comes to: start after start under one name, each joined to the store and gone again. */
class Move {
  readonly clock = new Clock()
  readonly store = storeAt(this.clock, 'alpha')

  /** The import of messages. */
  run(messages: unknown[], counting: Counting = 'integer'): Summary {
    const store = storeAt(this.clock, 'import')
    const cut = link(store, this.store)
    this.clock.run(1_000)
    const all = new Merged()
    for (const message of messages) for (const one of heard([said(message)], counting).packets) all.take(one, this.clock.date())
    const summary = new Transfer(store, counting, this.clock.date()).write(all)
    this.clock.run(1_000)
    cut()
    this.clock.run(1_000)
    return summary
  }

  /** Milliseconds since 1970, that long from now. */
  in(ms: number): number {
    return this.clock.date() + ms
  }
}

const nothing: Summary = {
  counters: 0,
  registers: 0,
  added: 0,
  removed: 0,
  extended: 0,
  same: 0,
  empty: 0,
  ended: 0,
  left: [],
  unread: [],
  unwritten: []
}

test('imports a ring once, and only the new changes on a second run', (t) => {
  const move = new Move()
  const { store } = move
  const e = move.in(3_600_000)
  const before = [
    { n: 'calls', e, c: [[1, [1, 'alpha', 10]], [1, [2, 'beta', 4]]] },
    { n: 'owner', e, c: [[2, [{ at: 'alpha' }, '5']]] },
    { n: 'trunks', e, c: [[3, [1, 'a']], [3, [1, 'b']], [3, [2, 'b']]] }
  ]
  t.deepEqual(move.run(before), { ...nothing, counters: 1, registers: 1, added: 1 })
  t.deepEqual(
    [store.counter('calls').value, store.register('owner').value, store.set('trunks').values()],
    [6, { at: 'alpha' }, ['a']]
  )
  t.deepEqual([store.counter('calls').expire, store.register('owner').expire, store.set('trunks').expire], [e, e, e])
  const cells = store.statistics().cells
  t.deepEqual(move.run(before), { ...nothing, same: 3 })
  t.equal(store.statistics().cells, cells, 'nothing more is held')
  store.counter('calls').increment(100)
  const after = [
    { n: 'calls', e: e + 1, c: [[1, [1, 'alpha', 12]], [1, [2, 'beta', 5]]] },
    { n: 'owner', e, c: [[2, ['beta', '6']]] },
    { n: 'trunks', e, c: [[3, [1, 'a']], [3, [1, 'c']], [3, [2, 'a']]] }
  ]
  t.deepEqual(move.run(after), { ...nothing, counters: 1, registers: 1, added: 1, removed: 1 })
  t.deepEqual([store.counter('calls').value, store.register('owner').value, store.set('trunks').values()], [107, 'beta', ['c']])
  t.equal(store.counter('calls').expire, e + 1)
  t.deepEqual(move.run(after), { ...nothing, same: 3 })
  t.end()
})

test('writes only the expiry when nothing else changed, and uses never for an expiry too far ahead', (t) => {
  const move = new Move()
  const [soonest, last] = [move.in(1_000_000), move.in(2_000_000)]
  const messages = (e: number): unknown[] => [
    { n: 'calls', e, c: [[1, [1, 'alpha', 1]]] },
    { n: 'owner', e, c: [[2, ['x', '1']]] },
    { n: 'trunks', e, c: [[3, [1, 'a']]] }
  ]
  move.run(messages(soonest))
  t.deepEqual(move.run(messages(last)), { ...nothing, extended: 3 })
  t.deepEqual(move.run(messages(soonest)), { ...nothing, same: 3 })
  t.equal(move.store.register('owner').expire, last)
  t.deepEqual(move.run(messages(move.in(1e12))), { ...nothing, extended: 3 })
  t.equal(move.store.set('trunks').expire, 'never')
  t.deepEqual(move.run(messages(move.in(1e12))), { ...nothing, same: 3 })
  t.end()
})

test('skips and counts expired names, including those that expire during the import', (t) => {
  const move = new Move()
  const c = [[1, [1, 'alpha', 1]]]
  const messages = [{ n: 'gone', e: move.in(-1), c }, { n: 'going', e: move.in(1_000), c }]
  const store = storeAt(move.clock, 'import')
  const all = merged(move.clock.date(), ...messages)
  move.clock.run(1_000)
  t.deepEqual(new Transfer(store, 'integer', move.clock.date()).write(all), { ...nothing, ended: 2 })
  t.deepEqual(store.names(), [])
  t.end()
})

test('restores an expired name with its full content when the ring extends its expiry', (t) => {
  const move = new Move()
  const messages = (e: number): unknown[] => [
    { n: 'calls', e, c: [[1, [1, 'alpha', 7]]] },
    { n: 'owner', e, c: [[2, ['x', '1']]] },
    { n: 'trunks', e, c: [[3, [1, 'a']]] }
  ]
  move.run(messages(move.in(60_000)))
  move.clock.run(100_000)
  t.deepEqual(move.store.names(), [])
  t.deepEqual(move.run(messages(move.in(60_000))), { ...nothing, extended: 1, registers: 1, added: 1 })
  const { store } = move
  t.deepEqual([store.counter('calls').value, store.register('owner').value, store.set('trunks').values()], [7, 'x', ['a']])
  t.end()
})

test('counts names without writes, but does not create them', (t) => {
  const move = new Move()
  const summary = move.run([{ n: 'a', e: move.in(1e6), c: [] }, { n: 'b', e: move.in(1e6), c: [[2, [null, '0']]] }])
  t.deepEqual([summary, move.store.names()], [{ ...nothing, empty: 2 }, []])
  t.end()
})

test('imports a bigint ring into bigint counters', (t) => {
  const move = new Move()
  const message = { n: 'cents', e: move.in(1e6), c: [[1, [1, 'alpha', '36893488147419103232']], [1, [2, 'alpha', '1']]] }
  t.deepEqual(move.run([message], 'bigint'), { ...nothing, counters: 1 })
  t.equal(move.store.counter('cents', bigint).value, 2n ** 65n - 1n)
  t.deepEqual(move.run([message], 'bigint'), { ...nothing, same: 1 })
  t.end()
})

test('skips and reports a counter when a total is lower than in an earlier import', (t) => {
  const move = new Move()
  const e = move.in(1e6)
  move.run([{ n: 'calls', e, c: [[1, [1, 'alpha', 10]], [1, [2, 'beta', 4]]] }])
  const { left, counters } = move.run([{ n: 'calls', e, c: [[1, [1, 'alpha', 12]]] }])
  t.deepEqual([counters, left], [0, ['counter "calls": +12 -0 were read and +10 -4 written before, which stand']])
  t.equal(move.store.counter('calls').value, 6)
  t.end()
})

test('keeps a register that another host wrote, and reports it unless the ring has the same value', (t) => {
  const move = new Move()
  const message = (value: string) => ({ n: 'owner', e: move.in(1e6), c: [[2, [value, '5']]] })
  move.run([message('ring')])
  move.store.register('owner').write('new')
  const { left, registers } = move.run([message('ring, later')])
  t.deepEqual([registers, left, move.store.register('owner').value], [0, ['register "owner": another host wrote it'], 'new'])
  t.deepEqual(move.run([message('new')]), { ...nothing, same: 1 })
  t.end()
})

test('writes a register that another host only extended, and clears one that the ring set to null', (t) => {
  const move = new Move()
  const message = (value: string | null, stamp: string) => ({ n: 'owner', e: move.in(1e6), c: [[2, [value, stamp]]] })
  t.deepEqual(move.run([message(null, '1')]), { ...nothing, same: 1 }, 'there is nothing to clear')
  move.run([message('one', '2')])
  move.store.register('owner').extend(move.in(1e9))
  t.deepEqual(move.run([message('two', '3')]), { ...nothing, registers: 1 })
  t.equal(move.store.register('owner').value, 'two')
  t.deepEqual(move.run([message(null, '4')]), { ...nothing, registers: 1 })
  t.equal(move.store.register('owner').value, undefined)
  t.end()
})

test('adds new elements, but not those that another host has removed or cleared', (t) => {
  const move = new Move()
  const { store } = move
  const message = (...elements: string[]) => ({ n: 'trunks', e: move.in(1e6), c: elements.map((one) => [3, [1, one]]) })
  move.run([message('a', 'b')])
  store.set('trunks').delete('a')
  t.deepEqual(move.run([message('a', 'b', 'c')]), { ...nothing, added: 1, left: ['set "trunks": another host removed "a"'] })
  t.deepEqual(store.set('trunks').values(), ['b', 'c'])
  store.set('trunks').clear()
  t.equal(move.run([message('a', 'b', 'c')]).left.length, 3)
  t.deepEqual(store.set('trunks').values(), [])
  t.end()
})

test('adds new elements after removals by the import itself, or from a host with a similar name', (t) => {
  const move = new Move()
  const message = (element: string, ...more: unknown[]) => ({ n: 'trunks', e: move.in(1e6), c: [[3, [1, element]], ...more] })
  move.run([message('a')])
  t.equal(move.run([message('a', [3, [2, 'a']])]).removed, 1)
  t.deepEqual(move.run([message('b')]), { ...nothing, added: 1 })
  const like = storeAt(move.clock, 'import 2')
  link(like, move.store)
  for (const one of ['c', 'd']) like.set('trunks').add(one)
  move.clock.run(1_000)
  move.store.set('trunks').delete('c')
  t.deepEqual(move.run([message('c')]), { ...nothing, added: 1 })
  t.deepEqual(move.store.set('trunks').values().sort(), ['b', 'c', 'd'])
  t.end()
})

test('keeps an element that the ring removes when another host also added it', (t) => {
  const move = new Move()
  const e = move.in(1e6)
  move.run([{ n: 'trunks', e, c: [[3, [1, 'a']], [3, [1, 'b']]] }])
  move.store.set('trunks').add('a')
  t.equal(move.run([{ n: 'trunks', e, c: [[3, [1, 'a']], [3, [1, 'b']], [3, [2, 'a']], [3, [2, 'b']]] }]).removed, 1)
  t.deepEqual(move.store.set('trunks').values(), ['a'])
  t.end()
})

test('reports and skips names that are unwritable or incompletely read, and writes the others', (t) => {
  const move = new Move()
  const e = move.in(1e6)
  const summary = move.run([
    { n: 'x'.repeat(257), e, c: [[1, [1, 'alpha', 1]]] },
    { n: '\ud800', e, c: [[1, [1, 'alpha', 1]]] },
    { n: 'large', e, c: [[1, [1, 'alpha', 2 ** 53 - 1]], [1, [1, 'beta', 1]]] },
    { n: 'long', e, c: [[2, ['x'.repeat(20_000), '1']]] },
    { n: 'trunks', e, c: [[3, [1, 7]], [3, [1, 'a']]] },
    { n: 'half', e, c: [[1, [1, 'alpha', 0.5]], [1, [1, 'beta', 1]]] },
    { n: 'calls', e, c: [[1, [1, 'alpha', 1]]] }
  ])
  t.deepEqual([summary.counters, summary.added, summary.unwritten.length], [1, 1, 5])
  t.deepEqual(summary.unread, ['"half" is not written: [1,[1,"alpha",0.5]]'])
  t.deepEqual(move.store.names().map(({ name }) => name).sort(), ['calls', 'trunks'])
  t.end()
})

test('imports a name as both types when the hosts of a ring held it as two types', (t) => {
  const move = new Move()
  const e = move.in(1e6)
  const summary = move.run([{ n: 'x', e, c: [[1, [1, 'alpha', 1]]] }, { n: 'x', e, c: [[2, ['v', '1']]] }])
  t.deepEqual(summary, { ...nothing, counters: 1, registers: 1 })
  t.deepEqual([move.store.counter('x').value, move.store.register('x').value], [1, 'v'])
  t.end()
})

/** A host of the old ring as its last version spoke: on every connection all that it holds, with keepalives and pings, then its end. */
async function oldHost(t: Test, say: () => unknown[]): Promise<string> {
  const server = net.createServer((socket) => {
    socket.on('error', () => {})
    socket.end(Buffer.concat([keepalive, ping, ...say().flatMap((message) => [said(message), keepalive]), ping]))
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close())
  return `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** A store that serves whoever dials. */
async function served(t: Test, store: Store): Promise<string> {
  const server = createServer((tcp) => pull(tcp, doubleline.parse(), store.createStream(), doubleline.stringify(), tcp))
  const error = await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
  t.equal(error, null)
  t.teardown(async () => {
    await store.close()
    server.close()
  })
  return `127.0.0.1:${server.address()?.port}`
}

const script = `${projectWithExamples('from-blue-rings.ts', 'blue-rings')}/from-blue-rings.ts`

test('the script imports from several hosts, writes nothing on a second run, and later writes only new changes', async (t) => {
  const e = Date.now() + 3_600_000
  const fleet = createStore({ host: 'alpha' })
  let calls = 10
  const to = await served(t, fleet)
  const first = await oldHost(t, () => [
    [
      { n: 'calls', e, c: [[1, [1, 'alpha', calls]], [1, [2, 'beta', 4]]], s: 'alpha', R: ['alpha'] },
      { n: 'gone', e: e - 7_200_000, c: [[1, [1, 'alpha', 1]]], s: 'alpha', R: ['alpha'] },
      { n: 'odd', e, c: [[9, ['?']]], s: 'alpha', R: ['alpha'] }
    ],
    { n: 'trunks', e, c: [[3, [1, 'a']], [3, [1, 'ü']], [3, [2, 'a']]], s: 'alpha', R: ['alpha'] }
  ])
  const second = await oldHost(t, () => [[
    { n: 'calls', e, c: [[1, [1, 'alpha', 9]], [1, [1, 'beta', 5]]], s: 'beta', R: ['beta'] },
    { n: 'owner', e, c: [[2, ['beta', '77']]], s: 'beta', R: ['beta'] }
  ]])
  const run = async (): Promise<string> => {
    const program = new Program(t, script, first, second, '--to', to, '--seconds', '25')
    t.deepEqual([await program.end, program.err], [{ code: 0, signal: null }, ''])
    return program.out
  }
  const out = await run()
  t.deepEqual([fleet.counter('calls').value, fleet.register('owner').value, fleet.set('trunks').values()], [11, 'beta', ['ü']])
  t.deepEqual([fleet.counter('calls').expire, fleet.names().length], [e, 3])
  t.match(out, /^tcp:\/\/127\.0\.0\.1:\d+: 4 packets, the last news after [\d.]+ s; it ended the connection$/m)
  t.match(out, /^written: 1 counters, 1 registers, 1 elements added, 0 removed, 0 ends$/m)
  t.match(out, /^not to be written: 0 there already, 0 never written to, 1 ended$/m)
  t.match(out, /^could not be read: 1\n {2}"odd" is not written: \[9,\["\?"\]\]$/m)
  const { cells, recvChanges } = fleet.statistics()
  t.match(await run(), /^written: 0 counters, 0 registers, 0 elements added, 0 removed, 0 ends$/m)
  t.deepEqual([fleet.statistics().cells, fleet.statistics().recvChanges], [cells, recvChanges], 'nothing came')
  calls = 13
  t.match(await run(), /^written: 1 counters, 0 registers, 0 elements added, 0 removed, 0 ends$/m)
  t.equal(fleet.counter('calls').value, 14)
})

test('reports a host that is unreachable, does not speak AMP or closes mid-message, and reads the others', async (t) => {
  const fleet = createStore({ host: 'alpha' })
  const to = await served(t, fleet)
  const raw = async (bytes: Uint8Array): Promise<string> => {
    const server = net.createServer((socket) => {
      socket.on('error', () => {})
      socket.end(bytes)
    }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    t.teardown(() => server.close())
    return `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`
  }
  const good = await oldHost(t, () => [{ n: 'calls', e: Date.now() + 3_600_000, c: [[1, [1, 'alpha', 10]]] }, 7])
  const [strange, half] = [await raw(Buffer.from('HTTP/1.1 400')), await raw(said({ n: 'x', c: [] }).subarray(0, -1))]
  const program = new Program(t, script, `tcp://127.0.0.1:${await freePort()}`, strange, half, good, '--to', to)
  t.deepEqual(await program.end, { code: 0, signal: null })
  t.match(program.out, /: not reached, connect ECONNREFUSED/)
  t.match(program.out, /: 0 packets, .*; a frame begins with the byte 72, which is no AMP$/m)
  t.match(program.out, /: 0 packets, .*; it ended within a message$/m)
  t.match(program.out, /: 1 packets, 1 could not be read, /)
  t.equal(fleet.counter('calls').value, 10)
})

test('stops at the time limit when a host never stops sending', async (t) => {
  const to = await served(t, createStore({ host: 'alpha' }))
  const server = net.createServer((socket) => socket.on('error', () => {}).write(ping)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close())
  const program = new Program(
    t,
    script,
    `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`,
    '--to',
    to,
    '--seconds',
    '0.3'
  )
  t.deepEqual(await program.end, { code: 0, signal: null })
  t.match(program.out, /: 0 packets, .*; time was up$/m)
})

test('writes nothing and prints the reason when a source host or the store is missing, or an option is wrong', async (t) => {
  const fails = async (said: RegExp, ...args: string[]): Promise<void> => {
    const program = new Program(t, script, ...args)
    t.deepEqual([(await program.end).code, said.test(program.err)], [1, true], program.err)
  }
  const nobody = `127.0.0.1:${await freePort()}`
  const host = await oldHost(t, () => [])
  await Promise.all([
    fails(/say which old hosts/, '--to', nobody),
    fails(/say which old hosts/, host),
    fails(/is no tcp:/, 'udp4://127.0.0.1:4000', '--to', nobody),
    fails(/is no tcp:/, host, '--to', '5000'),
    fails(/--seconds/, host, '--to', nobody, '--seconds', '0'),
    fails(/--counting/, host, '--to', nobody, '--counting', 'float'),
    fails(/no old host could be reached/, `tcp://${nobody}`, '--to', nobody),
    fails(/ERR_RESET/, host, '--to', nobody)
  ])
})
