/**
 * Tests `collectMetrics` with the real client library, under its present and its former name.
 */
import { mock } from 'node:test'
import * as client from '@prometheus-io/client'
import * as former from 'prom-client'
import test from 'tape'
import { createStore, link, type Store } from '../../../index.js'
import { collectMetrics, type MetricsOptions } from '../../../addons/entries/metrics.js'
import { memory } from '../../../addons/entries/node.js'
import { doubleline } from '../../../lib/protocol/wire/codec.js'
import { Clock } from '../../support/clock.js'
import { listening, memberOf, until } from '../../support/nodes.js'
import { storeAt, storesAt } from '../../support/stores.js'
import { refuses } from '../../support/thrown.js'
import { warningsIn } from '../../support/warnings.js'

/** Returns the samples of one metric as they are scraped, without the metric's name. */
async function samples(register: { metrics(): Promise<string> }, name: string): Promise<string[]> {
  return (await register.metrics()).match(new RegExp(`(?<=^pull_gossip_${name})\\{.*`, 'gm')) ?? []
}

function pipeThroughCodec(left: Store, right: Store): void {
  const [one, other] = [left.createStream(), right.createStream()]
  one.sink(doubleline.parse()(doubleline.stringify()(other.source)))
  other.sink(doubleline.parse()(doubleline.stringify()(one.source)))
}

for (const [name, library] of [['@prometheus-io/client', client], ['prom-client', former]] as const) {
  test(`shows an outage and the lag that it causes when ${name} is scraped`, async (t) => {
    const [clock, register] = [new Clock(), new library.Registry()]
    const [alpha, beta] = storesAt(clock, 'alpha', 'beta')
    collectMetrics(alpha, { register, labels: { region: 'eu' } })
    const cut = link(alpha, beta)
    alpha.counter('calls').increment()
    clock.run(1_000)
    t.deepEqual(await samples(register, 'coherent'), ['{host="alpha",region="eu"} 1'])
    cut()
    clock.run(1_000)
    for (const name of ['a', 'b', 'c']) alpha.counter(name).increment()
    t.deepEqual(await samples(register, 'coherent'), ['{host="alpha",region="eu"} 0'])
    t.deepEqual(await samples(register, 'doubt'), ['{peer="beta",why="disconnected",host="alpha",region="eu"} 1'])
    t.deepEqual(await samples(register, 'peer_lag_changes'), ['{peer="beta",host="alpha",region="eu"} 3'])
    link(alpha, beta)
    clock.run(1_000)
    register.resetMetrics()
    t.deepEqual(await samples(register, 'peer_sent_changes_total'), ['{peer="beta",host="alpha",region="eu"} 4'])
    t.match(await register.metrics(), /^# TYPE pull_gossip_cells gauge$[^]*^# TYPE pull_gossip_sent_changes_total counter$/m)
  })

  test(`works with OpenMetrics, default labels and the sums of a cluster in ${name}`, async (t) => {
    // Both libraries have these calls, but TypeScript cannot call the union of their generic types.
    const { Registry, AggregatorRegistry } = library as unknown as typeof former
    const register = new Registry<former.OpenMetricsContentType>()
    register.setContentType(Registry.OPENMETRICS_CONTENT_TYPE)
    register.setDefaultLabels({ app: 'shop' })
    const store = storeAt(new Clock(), 'alpha')
    collectMetrics(store, { register })
    store.counter('calls').increment()
    for (const scrape of ['first', 'second']) {
      const counter = /^# TYPE pull_gossip_misled counter\npull_gossip_misled_total\{host="alpha",app="shop"\} 0$/m
      t.match(await register.metrics(), counter, `the ${scrape} scrape`)
    }
    const workers = [await register.getMetricsAsJSON(), await register.getMetricsAsJSON()]
    t.deepEqual(await samples(AggregatorRegistry.aggregate(workers), 'cells'), ['{host="alpha",app="shop"} 2'])
  })
}

test('leaves out the counts of bytes when the codec is not the built-in one', async (t) => {
  const [clock, register] = [new Clock(), new client.Registry()]
  const [linked, other, piped, far] = storesAt(clock, 'linked', 'other', 'piped', 'far')
  for (const store of [linked, piped]) collectMetrics(store, { register })
  link(linked, other)
  pipeThroughCodec(piped, far)
  clock.run(1_000)
  const { recvBytes, sentBytes } = piped.statistics()
  t.ok(Number(recvBytes) > 0 && Number(sentBytes) > 0)
  t.deepEqual(await samples(register, 'received_bytes_total'), [`{host="piped"} ${recvBytes}`])
  t.deepEqual(await samples(register, 'peer_sent_bytes_total'), [`{peer="far",host="piped"} ${sentBytes}`])
})

test('knows no bytes of a linked peer when its frames also go through the codec to another', (t) => {
  const clock = new Clock()
  const [hub, linked, piped] = storesAt(clock, 'hub', 'linked', 'piped')
  pipeThroughCodec(hub, piped)
  link(hub, linked)
  clock.run(1_000)
  hub.counter('calls').increment()
  clock.run(1_000)
  const [first, second] = hub.peers()
  t.deepEqual([second?.bytesIn, second?.bytesOut, linked.statistics().recvBytes], [null, null, null])
  t.equal(hub.statistics().sentBytes, first?.bytesOut)
  t.end()
})

test('lets hosts share a registry, and removes the metrics of one when it closes', async (t) => {
  const register = new client.Registry()
  const [alpha, beta, twin] = [createStore({ host: 'alpha' }), createStore({ host: 'beta' }), createStore({ host: 'beta' })]
  for (const store of [alpha, beta]) collectMetrics(store, { register })
  refuses(t, () => collectMetrics(twin, { register }), 'ERR_OPTION', 'the same labels twice')
  collectMetrics(twin, { register, labels: { host: 'twin' } })
  await beta.close()
  t.deepEqual(await samples(register, 'cells'), ['{host="alpha"} 0', '{host="twin"} 0'])
  await Promise.all([alpha.close(), twin.close()])
  t.deepEqual(register.getMetricsAsArray(), [])
  refuses(t, () => collectMetrics(alpha, { register }), 'ERR_CLOSED', 'a closed store')
})

test('counts refused changes, and still warns of them when the app has no listener', async (t) => {
  const [clock, register, warnings] = [new Clock(), new client.Registry(), warningsIn(t)]
  const [small, large] = [storeAt(clock, 'small', { limits: { cellsMax: 1 } }), storeAt(clock, 'large').on('refused', () => {})]
  collectMetrics(small, { register })
  for (const name of ['a', 'b', 'c']) large.counter(name).increment()
  link(small, large)
  clock.run(100)
  t.deepEqual(await samples(register, 'peer_refused_changes_total'), ['{peer="large",code="room",by="us",host="small"} 2'])
  t.match(warnings.join(), /"small" refuses changes/)
})

test('counts the links that a node refuses, and still warns of them when the app has no listener', async (t) => {
  const [network, register, warnings] = [memory(), new client.Registry(), warningsIn(t)]
  const hub = memberOf(t, network, 'hub', { limits: { inboundMax: 1 } })
  collectMetrics(hub, { register })
  await listening(hub)
  for (const host of ['ann', 'bob']) memberOf(t, network, host, { connect: 'memory://hub' })
  await until('the hub had warned', () => warnings.some((text) => /hub refused.*inboundMax/.test(text)))
  t.match((await samples(register, 'links_refused_total')).join(), /bound="inboundMax",host="hub"\} [1-9]/)
  t.deepEqual(await samples(register, 'clients'), ['{host="hub"} 0'])
})

test('throws, and adds nothing, when an argument is wrong', (t) => {
  const [store, register] = [createStore({ host: 'alpha' }), new client.Registry()]
  const wrong = [undefined, {}, register, { register: client }, { register, prefix: 'app_' }]
  const labels = ['eu', ['eu'], { 'data-centre': 1 }, { peer: 'x' }, { region: undefined }].map((labels) => ({
    register,
    labels
  }))
  for (const [i, options] of [...wrong, ...labels].entries())
    refuses(t, () => collectMetrics(store, options as MetricsOptions), 'ERR_OPTION', `options ${i}`)
  for (const host of [undefined, register, store.counter('calls')])
    refuses(t, () => collectMetrics(host as unknown as Store, { register }), 'ERR_OPTION', 'no store')
  t.deepEqual(register.getMetricsAsArray(), [])
  t.end()
})

test('lists the peers of each host once for a scrape, and anew for the next', async (t) => {
  const [clock, register] = [new Clock(), new client.Registry()]
  const stores = storesAt(clock, 'alpha', 'beta')
  const spies = stores.map((store) => mock.method(store.core, 'peers'))
  for (const store of stores) collectMetrics(store, { register })
  t.deepEqual(await samples(register, 'peer_connected'), [])
  t.deepEqual(spies.map((spy) => spy.mock.callCount()), [1, 1])
  stores[1].expect('gamma')
  t.deepEqual(await samples(register, 'peer_connected'), ['{peer="gamma",host="beta"} 0'])
})

test('shows a peer and its lag once when both ends have dialled', async (t) => {
  const [clock, register] = [new Clock(), new client.Registry()]
  const [alpha, beta] = storesAt(clock, 'alpha', 'beta')
  collectMetrics(alpha, { register })
  link(alpha, beta)
  link(beta, alpha)
  clock.run(1_000)
  for (const name of ['a', 'b', 'c']) alpha.counter(name).increment()
  t.equal(alpha.peers().length, 2, 'the store has two streams')
  t.deepEqual(await samples(register, 'peers'), ['{host="alpha"} 1'])
  t.deepEqual(await samples(register, 'peer_connected'), ['{peer="beta",host="alpha"} 1'])
  t.deepEqual(await samples(register, 'peer_lag_changes'), ['{peer="beta",host="alpha"} 3'])
})
