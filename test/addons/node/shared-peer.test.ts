/**
 * Tests a host that reaches one peer in two ways, by its node and by `stayConnected`, and gives one up.
 */
import { setImmediate as turn } from 'node:timers/promises'
import test from 'tape'
import { createNode, memory } from '../../../addons/entries/node.js'
import { replicate, stayConnected, type StayConnectedOptions } from '../../../addons/entries/stream.js'
import { joined } from '../../../addons/transports/memory-pipe.js'
import { Clock } from '../../support/clock.js'

type Step = 'stop' | 'disconnect' | 'unkeep' | 'forget' | 'freeze' | 'leave'

const address = 'memory://hub'
const onBackoff = (): void => {}

async function pass(clock: Clock, ms: number): Promise<void> {
  for (let step = 0; step < 40; step += 1) {
    await turn()
    clock.run(ms / 40)
  }
}

/** After the steps, the hub goes down, and the shop writes and closes. */
async function play(steps: Step[], options: StayConnectedOptions = {}): Promise<{ coherent: boolean; lacking: string[] }> {
  const [time, transports, lacking] = [new Clock(), { memory: memory() }, [] as string[]]
  const hub = createNode({ host: 'hub', time, transports, listen: address })
  const shop = createNode({ host: 'shop', time, transports, connect: address })
  let isFrozen = false
  const stop = stayConnected(shop.store, () => {
    if (hub.store.isClosed) return Promise.reject(new Error('down'))
    const [near, far] = joined()
    replicate(hub.store, far, { onEnd: () => {} })
    const source: typeof near.source = (abort, done) => near.source(abort, (end, bytes) => isFrozen || done(end, bytes))
    return { ...near, source }
  }, { onBackoff, ...options })
  const actions = {
    stop,
    disconnect: () => shop.disconnect('hub'),
    unkeep: () => shop.keep('hub', false),
    forget: () => shop.store.forget('hub'),
    freeze: () => (isFrozen = true),
    leave: () => hub.close({ leave: true })
  }
  await pass(time, 2_000)
  for (const act of [...steps.map((step) => actions[step]), () => hub.close()]) {
    void act()
    await pass(time, steps.includes('freeze') ? 100 : 2_000)
  }
  await pass(time, 60_000)
  const { coherent } = shop.store.on('undelivered', (hosts) => lacking.push(...hosts)).counter('sales').increment()
  await Promise.all([shop.close(), pass(time, 5_000)])
  return { coherent, lacking }
}

for (const steps of [['stop'], ['stop', 'stop'], ['disconnect'], ['unkeep']] satisfies Step[][]) {
  test(`keeps expecting a host, and reports a lost write, when one link still dials after: ${steps.join(', ')}`, async (t) => {
    t.deepEqual(await play(steps), { coherent: false, lacking: ['hub'] })
  })
}

for (const steps of [['stop', 'disconnect'], ['disconnect', 'stop'], ['forget']] satisfies Step[][]) {
  test(`stops expecting a host after: ${steps.join(', ')}`, async (t) => {
    t.deepEqual(await play(steps), { coherent: true, lacking: [] })
  })
}

test('stops expecting a host that leaves, even if only the node hears of it', async (t) => {
  t.ok((await play(['leave'])).coherent)
  t.ok((await play(['freeze', 'leave'])).coherent)
})

test('reports a lost write only if the remaining link sends', async (t) => {
  t.deepEqual((await play(['disconnect'], { send: false })).lacking, [])
  t.deepEqual((await play(['stop'], { send: false })).lacking, ['hub'])
})

test('expects an address that has never answered until both links have stopped', async (t) => {
  for (const isNodeFirst of [true, false]) {
    const time = new Clock()
    const shop = createNode({ host: 'shop', time, transports: { memory: memory() }, connect: address })
    const stop = stayConnected(shop.store, () => Promise.reject(new Error('down')), { id: address, onBackoff })
    const stops = [() => shop.disconnect(address), stop]
    await pass(time, 100)
    const seen = (isNodeFirst ? stops : stops.reverse()).map((one) => {
      one()
      return shop.store.coherent
    })
    t.deepEqual(seen, [false, true])
  }
})
