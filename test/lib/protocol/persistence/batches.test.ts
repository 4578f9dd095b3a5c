/**
 * Tests what a host restores when a crash keeps only the first entries that it wrote.
 */
import test from 'tape'
import { link, type Store } from '../../../../index.js'
import { sliceSteps } from '../../../../lib/base/slices.js'
import type { Entry, Journal } from '../../../../lib/protocol/persistence/journal.js'
import { transactionsOf } from '../../../../lib/protocol/persistence/transactions.js'
import { replicaOf } from '../../../../addons/sim/checks/check.js'
import { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'

/** Starts a host on these entries. Its journal appends to them. */
function start(entries: Entry[]) {
  const clock = new Clock()
  const finishing: (() => void)[] = []
  const journal: Journal = {
    durable: 'sync',
    doubt: null,
    damaged: false,
    source: null,
    onFault: null,
    load: (each) => {
      for (const [key, value] of entries) each(key, value)
    },
    write: (batch, done) => {
      entries.push(...batch)
      finishing.push(() => done(null))
    },
    rewrite: (done) => {
      entries.splice(0, entries.length, ...journal.source?.entries() ?? [])
      finishing.push(() => done(null))
    },
    close: (done) => done(null)
  }
  const flush = (): void => {
    for (clock.run(100); finishing.length > 0; clock.run(100)) finishing.shift()?.()
  }
  /** Ends the batch that is being written, which starts the next one. */
  const finishBatch = (): void => finishing.shift()?.()
  const store = storeAt(clock, 'host', { journal })
  flush()
  return { store, journal, flush, finishBatch, clock }
}

/** Records a client's write as a server does, so that it is not applied again. */
function commit(store: Store, key: string, value: string, name: { kind: string; text: string } | null): void {
  const replica = replicaOf(store)
  replica.writer?.visits.set(key, value)
  transactionsOf(replica)?.commit(key, name)
}

test("restores a client's writes together with their record, wherever a crash cuts the batches", (t) => {
  const entries: Entry[] = []
  const { store, flush } = start(entries)
  const first = entries.length
  const writes = [
    () => store.counter('n').increment(1),
    () => store.counter('n').increment(10),
    () => store.delete({ kind: 'counter', name: 'n' }),
    () => store.counter('n').increment(100)
  ]
  for (const [i, write] of writes.entries()) {
    write()
    commit(store, 'vclient', String(i + 1), { kind: 'counter', text: 'n' })
    flush()
  }
  const states = new Set<string>()
  for (let kept = first; kept <= entries.length; kept += 1) {
    const { store: restored } = start(entries.slice(0, kept))
    states.add(`${replicaOf(restored).writer?.visits.get('vclient') ?? 0} writes: ${restored.counter('n').value}`)
  }
  t.deepEqual([...states], ['0 writes: 0', '1 writes: 1', '2 writes: 11', '3 writes: 0', '4 writes: 100'])
  t.deepEqual([...new Map(entries)].filter(([key, value]) => key.startsWith('x') && value !== null), [], 'no redo record stays')
  t.end()
})

test('restores all cells and records when they are more than one batch holds', (t) => {
  const entries: Entry[] = []
  const { store, flush } = start(entries)
  const [cells, records] = [sliceSteps / 2, sliceSteps + 1]
  for (let i = 0; i < cells; i += 1) store.counter(`n${i}`).increment()
  for (let i = 0; i < records; i += 1) commit(store, `v${i}`, '1', null)
  flush()
  const { store: restored } = start(entries)
  t.deepEqual([restored.statistics().cells, replicaOf(restored).writer?.visits.size], [cells, records])
  t.end()
})

/** Starts a host that has received four batches of counters, and is still writing the first. */
function amidSync(entries: Entry[]) {
  const host = start(entries)
  const pub = storeAt(host.clock, 'pub')
  link(host.store, pub)
  host.flush()
  for (let i = 0; i < 1.6 * sliceSteps; i += 1) pub.counter(`row/${i}`).increment()
  host.clock.run(100)
  return { ...host, pub, writer: replicaOf(host.store).writer }
}

test('stores an own write in the next batch when received changes wait, and sends it only after those', (t) => {
  const entries: Entry[] = []
  const { store, pub, writer, flush, finishBatch, clock } = amidSync(entries)
  store.counter('own').increment()
  finishBatch()
  const { store: restored } = start([...entries])
  t.equal(restored.counter('own').value, 1)
  t.ok(restored.statistics().cells < store.statistics().cells, 'received changes still wait')
  t.equal(writer?.hasUnstoredWrites, true, 'the batch is still running')
  finishBatch()
  clock.run(100)
  t.deepEqual([writer?.hasUnstoredWrites, pub.counter('own').value], [false, 0])
  flush()
  t.equal(pub.counter('own').value, 1)
  t.equal(entries.filter(([key]) => key.includes('"own"')).length, 2, 'it is stored ahead only once')
  t.end()
})

test('stores 256 own changes ahead, and none of 257', (t) => {
  for (const [written, stored] of [[256, 256], [257, 0]] as const) {
    const entries: Entry[] = []
    const { store, finishBatch } = amidSync(entries)
    for (let i = 0; i < written; i += 1) store.counter(`own/${i}`).increment()
    finishBatch()
    t.equal(entries.filter(([key]) => key.includes('own/')).length, stored)
  }
  t.end()
})

test('stores no write ahead while the removal of its expired name still waits', (t) => {
  const entries: Entry[] = []
  const { store, flush, clock } = start(entries)
  const last = `brief/${sliceSteps + 9}`
  for (let i = 0; i < sliceSteps + 10; i += 1) store.counter(`brief/${i}`).increment(1, { expire: clock.date() + 60_000 + i })
  flush()
  store.counter('running').increment()
  clock.run(3_600_000)
  store.counter(last).increment(5)
  flush()
  const history = entries.filter(([key]) => key.startsWith(`c["counter","${last}"`)).map(([, value]) => value && 'written')
  t.deepEqual(history, ['written', null, 'written'], 'a crash at any entry keeps the new cell once it is stored')
  t.equal(start(entries).store.counter(last).value, 5)
  t.end()
})

test('refuses writes until the journal is repaired when it reports a fault outside a call', (t) => {
  const { store, journal, flush } = start([])
  const events: string[] = []
  store.on('unwritable', () => events.push('unwritable'))
  store.on('writable', () => events.push('writable'))
  journal.onFault?.(new Error('the sync failed'))
  t.equal(thrown(() => store.counter('n').increment()), 'ERR_DISK')
  for (let i = 0; i < 20; i += 1) flush()
  t.deepEqual([events, store.counter('n').increment().value], [['unwritable', 'writable'], 1])
  t.end()
})

test('removes an expired name from the journal when the first attempt fails', (t) => {
  const entries: Entry[] = []
  const { store, journal, flush, clock } = start(entries)
  const isStored = (): boolean => [...new Map(entries)].some(([key, value]) => key.includes('brief') && value !== null)
  store.on('error', () => {})
  store.counter('brief').increment(1, { expire: clock.date() + 1_000 })
  flush()
  t.ok(isStored())
  const { write } = journal
  journal.write = (_, done) => void clock.after(1, () => done(new Error('the disk is full')))
  clock.run(3_600_000)
  journal.write = write
  clock.run(60_000)
  flush()
  t.notOk(isStored())
  t.end()
})
