/**
 * The option `generation`: hosts, journals and exports of another generation are refused.
 */
import { MemoryLevel } from 'memory-level'
import test from 'tape'
import { createBus, createGossip, createStore, type Store, type StoreOptions } from '../../../../index.js'
import { openLevel } from '../../../../addons/entries/level.js'
import { createStore as createPageStore } from '../../../../addons/entries/browser.js'
import { createKeys, signed } from '../../../../addons/entries/signed.js'
import { Clock } from '../../../support/clock.js'
import { join, storeAt } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'

const [first, second] = ['g3f2a9c41d07be4ea', 'g81c6e02b5d97a4db']

/** Links two hosts that have each counted 1. Returns their values, and how their sessions ended. */
function meet(ours: Partial<StoreOptions>, theirs: Partial<StoreOptions>): { values: number[]; errors: string[] } {
  const clock = new Clock()
  const stores = [storeAt(clock, 'alpha', ours), storeAt(clock, 'beta', theirs)] as const
  const errors: string[] = []
  const onEnd = (error: Error | null): void => void errors.push(String(error?.message))
  for (const store of stores) store.counter('calls').increment()
  join(stores[0].createStream({ onEnd }), stores[1].createStream({ onEnd }))
  clock.run(1_000)
  return { values: stores.map((store) => store.counter('calls').value), errors }
}

async function exportOf(store: Store): Promise<string> {
  let text = ''
  await store.exportTo({ write: (more, done) => (text += more, done()), end: (done) => done() })
  return text
}

test('replicates when both hosts have the same generation', (t) => {
  for (const more of [{}, { net: 'shop' }, { net: 'n'.repeat(64) }, { key: 'a key of sixteen bytes' }]) {
    const options = { generation: first, ...more }
    t.deepEqual(meet(options, options), { values: [2, 2], errors: [] }, JSON.stringify(more))
  }
  t.end()
})

test('names the generation at both ends when it is forgotten, or is another', (t) => {
  for (const net of [undefined, 'shop', 'n'.repeat(64)]) {
    for (const generation of [undefined, second]) {
      const { values, errors } = meet({ net, generation: first }, { net, generation })
      t.deepEqual(values, [1, 1])
      t.deepEqual(errors.map((error) => error.startsWith('ERR_NET') && error.includes(`generation ${first}`)), [true, true])
    }
  }
  t.end()
})

test('refuses a peer when only its net differs, or its net imitates the generation', (t) => {
  t.deepEqual(meet({ net: 'shop', generation: first }, { net: 'staging', generation: first }).values, [1, 1])
  t.deepEqual(meet({ net: 'shop', generation: first }, { net: `shop~generation ${first}` }).values, [1, 1])
  t.end()
})

test('throws at once when one digit of the generation is wrong, or two are swapped', (t) => {
  const mistyped = [...first].flatMap((digit, at) => [
    ...[...'0123456789abcdef'].map((other) => first.slice(0, at) + other + first.slice(at + 1)),
    first.slice(0, at) + first.charAt(at + 1) + digit + first.slice(at + 2),
    first.slice(0, at)
  ]).filter((one) => one !== first)
  const accepted = [...mistyped, '2', 2, null].filter((generation) => {
    return thrown(() => createStore({ host: 'alpha', generation: generation as string })) !== 'ERR_OPTION'
  })
  t.deepEqual(accepted, [])
  t.end()
})

test('takes a generation when it is a bus, a core or a page', (t) => {
  const clock = new Clock()
  const options = { generation: first, time: clock, now: clock.date }
  const server = storeAt(clock, 'server', options)
  for (const host of [createBus(options), createGossip({ host: 'core', ...options }), createPageStore(options)]) {
    join(host.createStream(), server.createStream())
  }
  clock.run(1_000)
  t.equal(server.peers().filter(({ synced }) => synced).length, 3)
  t.end()
})

test('refuses a generation when the store is signed', async (t) => {
  const identity = await signed({ keys: await createKeys(), follow: 'all' })
  t.throws(() => createStore({ signed: identity, net: 'shop', generation: first }), /ERR_OPTION.*generation/)
})

test('opens a journal only when it has the same generation', async (t) => {
  for (const written of [undefined, first]) {
    const db = new MemoryLevel()
    const store = createStore({ host: 'alpha', generation: written, journal: await openLevel(db) })
    store.counter('calls').increment(5)
    await store.close()
    const [before, journal] = [await db.iterator().all(), await openLevel(db)]
    for (const generation of [undefined, first, second].filter((one) => one !== written)) {
      t.throws(() => createStore({ host: 'alpha', generation, journal }), /ERR_JOURNAL.*generation g/)
    }
    t.deepEqual(await db.iterator().all(), before, 'a refused journal is untouched')
    const again = createStore({ host: 'alpha', generation: written, journal })
    t.equal(again.counter('calls').value, 5)
    await again.close()
  }
})

test('imports an export only when it has the same generation', async (t) => {
  const clock = new Clock()
  for (const written of [undefined, first]) {
    const source = storeAt(clock, 'alpha', { generation: written })
    source.counter('calls').increment(5)
    const text = await exportOf(source)
    for (const generation of [undefined, first, second]) {
      const store = storeAt(clock, 'beta', { generation })
      const outcome = await store.importFrom(text, { after: 1 }).then(() => 'imported', (error: Error) => error.message)
      t.match(outcome, generation === written ? /^imported$/ : /^ERR_IMPORT.*generation g/)
      t.equal(store.counter('calls').value, generation === written ? 5 : 0)
    }
  }
})

test('refuses an old export when it is appended to a renewed one, whole or cut off', async (t) => {
  const clock = new Clock()
  const [old, renewed] = [storeAt(clock, 'alpha'), storeAt(clock, 'alpha', { generation: first })]
  old.counter('old').increment()
  renewed.counter('calls').increment()
  const text = await exportOf(renewed)
  for (const start of [text, text.slice(0, -1), text.slice(0, -9)]) {
    const store = storeAt(clock, 'beta', { generation: first })
    t.match(await store.importFrom(start + await exportOf(old)).then(String, String), /ERR_IMPORT.*no generation/)
    t.equal(store.counter('old').value, 0)
  }
})
