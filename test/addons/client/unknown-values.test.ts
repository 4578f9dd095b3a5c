/**
 * Tests that a client shows no value as the server's which the server has not sent.
 */
import test from 'tape'
import type { Client } from '../../../addons/entries/client.js'
import { thrown } from '../../support/thrown.js'
import { World } from './world.js'

async function start() {
  const world = new World()
  const { store } = world.server('a').node
  store.counter('calls').increment(41)
  store.register('cart/ann').write({ items: ['tea'] })
  store.set('guests').add('ann')
  const { client } = world.page()
  const done = async <Result>(promise: Promise<Result>): Promise<Result> => (await Promise.all([promise, world.run(500)]))[0]
  await world.run(500)
  return { world, store, client, done }
}

function handlesOf(client: Client) {
  return [
    client.counter('calls'),
    client.register<{ items: string[] }>('cart/ann'),
    client.set('guests'),
    client.list('cart/'),
    client.query({ kind: 'counter' }),
    client.budget('seats')
  ] as const
}

/** The distinct outcomes of all reads: an error code, or null. */
function outcomesOf(client: Client): (string | null)[] {
  const handles = handlesOf(client)
  const [calls, , guests, carts] = handles
  const reads = [() => guests.size, () => guests.has('ann'), () => carts.more, () => Number(calls)]
  return [...new Set([...handles.map((handle) => () => handle.value), ...reads].map(thrown))]
}

function subscribeAll(client: Client): () => void {
  const stops = handlesOf(client).map((handle) => handle.subscribe(() => {}))
  return () => stops.forEach((stop) => stop())
}

test('throws at each read without a subscription, also after an own write or an earlier subscription', async (t) => {
  const { client, done } = await start()
  t.deepEqual([client.coherent, outcomesOf(client)], [true, ['ERR_OPTION']])
  client.counter('calls').increment()
  await done(client.settled())
  t.deepEqual(outcomesOf(client), ['ERR_OPTION'])
  const stop = subscribeAll(client)
  await done(client.ready())
  t.deepEqual([client.counter('calls').value, outcomesOf(client)], [42, [null]])
  stop()
  t.deepEqual(outcomesOf(client), ['ERR_OPTION'])
})

test('throws after ready until the server has answered a later subscription', async (t) => {
  const { world, client, done } = await start()
  await done(client.ready())
  for (const round of ['first', 'second']) {
    const stop = subscribeAll(client)
    t.deepEqual(outcomesOf(client), ['ERR_OPTION'], `at the ${round} subscription`)
    await done(client.ready())
    t.deepEqual([client.counter('calls').value, outcomesOf(client)], [41, [null]])
    stop()
    await world.run(100)
  }
})

test('lets a view draw itself before the answer, and never throws at valueSoFar, read or a log', async (t) => {
  const { client } = await start()
  for (const handle of handlesOf(client)) {
    t.deepEqual([handle.valueSoFar, handle.read().value, handle.toJSON().coherent], [handle.initial, handle.initial, false])
  }
  subscribeAll(client)
  client.counter('calls').increment()
  t.deepEqual([client.counter('calls').value, outcomesOf(client)], [1, [null]])
})

test("keeps the page of a query's ready readable for that turn only", async (t) => {
  const { client, done } = await start()
  const query = client.query({ kind: 'counter' })
  t.equal(await done(query.ready().then(() => query.value.rows.length)), 1)
  t.equal(thrown(() => query.value), 'ERR_OPTION')
})

test('keeps the sent values readable when the connection is lost, and when the client has closed', async (t) => {
  const { world, client, done } = await start()
  const handles = handlesOf(client)
  subscribeAll(client)
  await done(client.ready())
  world.servers[0]?.kill()
  await world.run(500)
  t.deepEqual([client.coherent, outcomesOf(client)], [false, [null]])
  await done(client.close())
  t.deepEqual([handles[0].value, outcomesOf(client), thrown(() => client.counter('other').value)], [41, [null], 'ERR_OPTION'])
})

test('refuses a change in place of any value', async (t) => {
  const { client, done } = await start()
  const [, cart, guests, carts, counters, seats] = handlesOf(client)
  subscribeAll(client)
  await done(client.ready())
  const changes = [
    () => cart.value?.items.push('wine'),
    () => guests.value.pop(),
    () => guests.initial.push('eve'),
    () => carts.value.pop(),
    () => counters.value.rows.pop(),
    () => seats.value.left = 1,
    () => client.status.value.pending = 1
  ]
  for (const change of changes) t.throws(change, TypeError, String(change))
})
