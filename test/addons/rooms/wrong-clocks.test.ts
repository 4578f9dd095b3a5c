/**
 * Tests which timestamps from the future a device and a server of rooms accept.
 */
import test from 'tape'
import type { Store } from '../../../index.js'
import { expiringRegister } from '../../../addons/entries/kinds.js'
import type { RoomOptions } from '../../../addons/entries/rooms.js'
import { signed } from '../../../addons/entries/signed.js'
import { person } from '../signed/hosts.js'
import { hour, minute, second, World, type ConnectOptions, type Host } from './world.js'

type Pair = { world: World; device: Host; server: Host; atDevice: Store; atServer: Store }

async function pairOf(optionsOf: (host: string) => Promise<RoomOptions>, connect: ConnectOptions = {}): Promise<Pair> {
  const world = new World()
  const device = await world.start({ host: 'device', options: () => optionsOf('device') })
  const server = await world.start({ host: 'server', options: () => optionsOf('server') })
  world.connect(device, server, connect)
  return { world, device, server, atDevice: await device.open(), atServer: await server.open() }
}

async function signedOptions(host: string): Promise<RoomOptions> {
  return { signed: await signed({ keys: person(host).keys, device: 'one', follow: 'all' }) }
}

async function titleAtSlowDevice(...args: Parameters<typeof pairOf>): Promise<unknown> {
  const { world, device, atDevice, atServer } = await pairOf(...args)
  device.options.aheadMs = -48 * hour
  atServer.register('title').write('Holiday')
  await world.run(second)
  return atDevice.register('title').value
}

test("accepts a server's register when the device's clock is two days slow", async (t) => {
  t.equal(await titleAtSlowDevice(async () => ({})), 'Holiday')
})

test('refuses that register when the app has chosen so, the host also serves, or the store is signed', async (t) => {
  t.equal(await titleAtSlowDevice(async () => ({ stamps: 'near' })), undefined)
  t.equal(await titleAtSlowDevice(async () => ({ limits: { skewMsMax: minute } })), undefined)
  t.equal(await titleAtSlowDevice(async () => ({}), { client: { want: true, allow: true } }), undefined)
  t.equal(await titleAtSlowDevice(signedOptions), undefined)
  t.equal(await titleAtSlowDevice(async (host) => ({ ...await signedOptions(host), stamps: 'any' })), undefined)
})

test("accepts a device's later writes when the server's own clock was ahead", async (t) => {
  const { world, server, atDevice, atServer } = await pairOf(async () => ({}))
  server.options.aheadMs = 48 * hour
  atServer.register('title').write('early')
  await world.run(second)
  server.options.aheadMs = 0
  atDevice.delete({ kind: 'register', name: 'title' })
  atDevice.register('title').write('later')
  await world.run(second)
  t.deepEqual([atServer.register('title').value, atDevice.coherent], ['later', true])
})

for (const isNewLife of [false, true]) {
  test(`gets in sync when a fast clock is corrected ${isNewLife ? 'in a later' : 'in the same'} life`, async (t) => {
    const { world, device, server, atDevice } = await pairOf(async () => ({ kinds: [expiringRegister] }))
    device.options.aheadMs = 48 * hour
    atDevice.use(expiringRegister, 'turn').write('mine', { ttlMs: minute })
    atDevice.register('title').write('draft')
    atDevice.delete({ kind: 'register', name: 'title' })
    await world.run(second)
    t.equal(atDevice.peers()[0]?.obstacle, 'refused')
    device.options.aheadMs = 0
    await device.start({ restored: isNewLife })
    world.connect(device, server)
    await world.run(3 * minute)
    await device.use((store) => store.register('title').write('final'))
    await world.run(minute)
    t.deepEqual([await server.stored((store) => store.register('title').value), device.rooms.pending()], ['final', []])
  })
}

for (const laterAheadMs of [0, -50 * second]) {
  test(`keeps a later write when a fast device deletes its refused one, and is then ${laterAheadMs} ms ahead`, async (t) => {
    const { world, device, atDevice, atServer } = await pairOf(async () => ({ audit: false }))
    device.options.aheadMs = 48 * hour
    for (const name of ['title', 'note']) atDevice.register(name).write('draft')
    atServer.register('note').write('seen')
    await world.run(second)
    for (const name of ['title', 'note']) atDevice.delete({ kind: 'register', name })
    await world.run(30 * second)
    atServer.register('title').write('saved')
    await world.run(second)
    device.options.aheadMs = laterAheadMs
    await world.run(3 * minute)
    for (const store of [atDevice, atServer]) {
      t.deepEqual([store.register('title').value, store.register('note').value, store.coherent], ['saved', undefined, true])
    }
  })
}
