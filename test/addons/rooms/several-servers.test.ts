/**
 * Tests the first sync of a room from several servers.
 */
import pull from 'pull-stream'
import test from 'tape'
import type { Through } from '../../../lib/base/pull.js'
import type { RoomOptions } from '../../../addons/entries/rooms.js'
import { signed } from '../../../addons/entries/signed.js'
import { person } from '../signed/hosts.js'
import { slow } from '../../support/slow.js'
import { hour, minute, second, World, type ConnectOptions, type Host } from './world.js'

const [writers, postsEach, text] = [10, 100, 'x'.repeat(1_000)]
const posts = writers * postsEach

type OptionsOf = (host: string) => Promise<RoomOptions>

const plain: OptionsOf = async () => ({ audit: false })
const signing: OptionsOf = async (host) => ({ signed: await signed({ keys: person(host).keys, device: 'one', follow: 'all' }) })

/** Three servers hold the same posts. Returns how many of them a new device has at `ready()`, and how many arrived twice. */
async function firstSync(optionsOf: OptionsOf, wireOf: (i: number) => ConnectOptions = () => ({})) {
  const world = new World()
  const start = async (host: string): Promise<Host> => {
    const options = await optionsOf(host)
    return world.start({ host, options: () => options })
  }
  const servers = [await start('a'), await start('b'), await start('c')]
  for (let w = 0; w < writers; w += 1) {
    const writer = await start(`w${w}`)
    const store = await writer.open()
    for (let i = 0; i < postsEach; i += 1) store.register(`post/${w}/${i}`).write(text)
    for (const server of servers) world.connect(writer, server, { bytesPerMs: 1e5 })
    await world.run(second)
    world.cut()
  }
  const device = await start('device')
  const store = await device.open()
  store.on('refused', () => {})
  for (const [i, server] of servers.entries()) world.connect(device, server, { bytesPerMs: 50, windowBytes: 8_000, ...wireOf(i) })
  const count = (): number => store.names('post/').filter(({ name }) => store.register(name).value === text).length
  return { world, store, count }
}

function changing(change: (json: string) => unknown): Through<unknown, unknown> {
  return pull.map<unknown, unknown>((frame) => change(JSON.stringify(frame)))
}

function withSortedKeys(json: string): unknown {
  return JSON.parse(json, (_, value: unknown) => {
    if (value === null || typeof value !== 'object' || Array.isArray(value)) return value
    return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
  })
}

const codecs: Record<string, ConnectOptions> = {
  'three servers have it': {},
  'the codec sorts keys': { toServer: changing(withSortedKeys), toClient: changing(withSortedKeys) }
}
for (const [name, wire] of Object.entries(codecs)) {
  test(`downloads most of a room once when ${name}`, slow, async (t) => {
    const { world, store, count } = await firstSync(plain, () => wire)
    await world.wait(store.ready())
    const { duplicates } = store.statistics()
    t.equal(count(), posts)
    t.ok(duplicates < posts / 2, `${duplicates} duplicates`)
  })
}

test('gets the real posts from the others when the fastest server alters signed ones', slow, async (t) => {
  const toClient = changing((json) => JSON.parse(json.replace('xxx', 'xyx')))
  const { world, store, count } = await firstSync(signing, (i) => (i === 0 ? { toClient, bytesPerMs: 500 } : {}))
  // The digests would repair a false claim only later.
  t.ok(await world.until(() => store.peers().filter(({ synced }) => synced).length >= 2, minute))
  t.equal(count(), posts)
})

test('gets expiring values into a closed room when its first server is an hour ahead', async (t) => {
  const world = new World()
  const start = (host: string, aheadMs = 0): Promise<Host> => world.start({ host, aheadMs, options: () => ({ stamps: 'any' }) })
  const [writer, reader, fast, right] = [
    await start('writer'),
    await start('reader'),
    await start('fast', hour),
    await start('right')
  ]
  const store = await writer.open()
  await reader.add(1)
  for (const server of [fast, right]) world.connect(writer, server)
  for (let n = 0; n < 3; n += 1) store.register(`lock/${n}`).write('taken', { expire: store.now() + 10 * minute })
  store.counter('n').increment()
  for (const server of [fast, right]) {
    await world.run(second)
    world.connect(reader, server)
  }
  await world.run(5 * second)
  t.deepEqual(await reader.stored((stored) => [stored.names('lock/').length, stored.counter('n').value]), [3, 2])
})
