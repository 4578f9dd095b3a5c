/**
 * Tests the plugin in the real secret-stack, also with ssb-db2 and ssb-friends.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { runInThisContext } from 'node:vm'
import test, { type Test } from 'tape'
import { createStore } from '../../../index.js'
import { gossip, type Plugin, type PluginApi } from '../../../lib/adapters/secret-stack.js'
import type { Duplex } from '../../../lib/base/pull.js'
import { signed, type Identity, type SsbKeys } from '../../../lib/signed/index.js'
import { createIdentity, readIdentity } from '../../../program/host/identity-file.js'
import { pageOf } from '../../docs/pages.js'
import { lack } from '../../support/lack.js'
import { until } from '../../support/nodes.js'

type Done<Result = void> = (error: Error | null, result: Result) => void
type Rpc = { closed: boolean; pullGossip: { replicate(onEnd: () => void): Duplex<never, unknown> } }
type Peer = {
  id: Identity
  pullGossip: PluginApi
  db: { create(message: { keys: SsbKeys; content: object }, done: Done): void }
  getAddress(scope: string): string
  connect(address: string, done: Done<Rpc>): void
  close(all: boolean, done: Done): void
}
type Peers = {
  generate(): SsbKeys
  loadOrCreateSync(path: string): SsbKeys
  stack(): unknown
  bare(plugins: Plugin[], config: object): Promise<Peer>
  scuttlebutt(plugin: Plugin, config: object): Promise<Peer>
}

const isInstalled = existsSync(new URL('node_modules', import.meta.url))
const skip = lack(isInstalled ? null : 'the packages of test/system/ssb are not installed: npm ci --prefix test/system/ssb')
const ssb = (isInstalled ? createRequire(import.meta.url)('./peers.cjs') : null) as Peers
const net = 'lunch'
const folder = mkdtempSync(join(tmpdir(), 'pull-gossip-ssb-'))
test.onFinish(() => rmSync(folder, { recursive: true, force: true }))

const dial = (from: Peer, to: Peer): Promise<Rpc> => promisify(from.connect)(to.getAddress('device'))

async function started(t: Test, starting: Promise<Peer>): Promise<Peer & { stop(): Promise<void> }> {
  const peer = await starting
  let stopped: Promise<void> | null = null
  const stop = (): Promise<void> => (stopped ??= new Promise((resolve) => peer.close(true, () => resolve())))
  t.teardown(stop)
  return Object.assign(peer, { stop })
}

function bare(t: Test, keys = ssb.generate(), more: object = {}): ReturnType<typeof started> {
  return started(t, ssb.bare([gossip({ net, follow: 'all' })], { keys, ...more }))
}

test('carries a last write through a pub when its author closes at once', { skip }, async (t) => {
  const [ann, pub, bob] = await Promise.all([bare(t), bare(t), bare(t)])
  const { store, me } = await ann.pullGossip.open()
  t.equal(me.identity, ann.id)
  await dial(ann, pub)
  await until('they were in sync', () => store.peers().some(({ synced }) => synced))
  store.register(`${ann.id}/name`).write('Ann')
  await ann.stop()
  await dial(bob, pub)
  const atBob = (await bob.pullGossip.open()).store.register(`${ann.id}/name`)
  await until('Bob had the name', () => atBob.value === 'Ann')
  t.throws(() => atBob.write('Mallory'), /ERR_RIGHT/)
})

test('follows friends of friends by ssb-friends, drops a blocked one, and keeps the rest at a restart', { skip }, async (t) => {
  const [ann, bob, carl, dave] = [0, 1, 2, 3].map(() => ssb.generate()) as [SsbKeys, SsbKeys, SsbKeys, SsbKeys]
  const pub = await bare(t)
  for (const keys of [bob, carl, dave]) {
    const peer = await bare(t, keys)
    const { store } = await peer.pullGossip.open()
    store.register('likes/7').write(true)
    await dial(peer, pub)
    await store.settled({ peers: 1 })
  }
  const start = async () => {
    const plugin = gossip({ net, follow: { hops: 2 }, journal: join(folder, 'ann/gossip') })
    const peer = await started(t, ssb.scuttlebutt(plugin, { keys: ann, path: join(folder, 'ann') }))
    const { store, me } = await peer.pullGossip.open()
    const publish = (keys: SsbKeys, { id }: SsbKeys, what: object): Promise<void> =>
      promisify(peer.db.create)({ keys, content: { type: 'contact', contact: id, ...what } })
    const hasLikes = (...all: SsbKeys[]): boolean =>
      [...me.by(store.register('likes/7')).value.keys()].join() === all.map(({ id }) => id).sort().join()
    return { peer, publish, hasLikes }
  }
  const { peer, publish, hasLikes } = await start()
  await dial(peer, pub)
  for (const [from, to] of [[carl, dave], [bob, carl], [ann, bob]] as const) await publish(from, to, { following: true })
  await until('Ann had the likes of Bob and Carl', () => hasLikes(bob, carl))
  await publish(ann, carl, { blocking: true })
  await until("Carl's like was gone", () => hasLikes(bob))
  await peer.stop()
  t.ok((await start()).hasLikes(bob), 'the journal kept the like of Bob')
})

test('keeps a connection to a peer without the plugin, and one that is idle', { skip }, async (t) => {
  const timers = { inactivity: 1_500 }
  const [ann, bob] = await Promise.all([bare(t, undefined, { timers }), bare(t, undefined, { timers })])
  const [plain, other] = await Promise.all([started(t, ssb.bare([], { keys: ssb.generate() })), bare(t)])
  const [idle, without] = await Promise.all([dial(ann, bob), dial(other, plain)])
  await new Promise((resolve) => setTimeout(resolve, 3_200))
  t.deepEqual([idle.closed, without.closed], [false, false])
})

test('refuses a session whose identity is not that of the connection', { skip }, async (t) => {
  const [pub, eve] = await Promise.all([bare(t), bare(t)])
  const other = createStore({ signed: await signed({ keys: ssb.generate(), follow: [] }), net })
  t.teardown(() => other.close())
  const theirs = (await dial(eve, pub)).pullGossip.replicate(() => {})
  const error = await new Promise<Error | null>((onEnd) => {
    const ours = other.createStream({ onEnd })
    theirs.sink(ours.source)
    ours.sink(theirs.source)
  })
  t.match(String(error?.message), /right/)
})

test('says what is missing when the plugin cannot open its store', { skip }, async (t) => {
  t.throws(() => gossip({ net } as never), /needs the options net and follow/)
  const cases: [Plugin, object, RegExp][] = [
    [gossip({ net, follow: [] }), { seed: Buffer.alloc(32, 1) }, /the option keys/],
    [gossip({ net, follow: { hops: 2 } }), { keys: ssb.generate() }, /needs the plugin ssb-friends/]
  ]
  for (const [plugin, config, fault] of cases) {
    let failure: Promise<unknown> = Promise.resolve()
    const opening = {
      ...plugin,
      init: (...args: [object, object]) => {
        const api = plugin.init(...args)
        failure = api.open().catch(String)
        return api
      }
    }
    await started(t, ssb.bare([opening], config))
    t.match(String(await failure), fault)
  }
})

/** The JavaScript under a heading of the manual, without its imports. */
function codeUnder(heading: string): string {
  const block = pageOf('docs/strangers.md').blocks.find((one) => one.heading === heading)
  return block?.text.replace(/^import .*\n/gm, '').trim() ?? 'missing'
}

test('runs the code of the manual', { skip }, async (t) => {
  const code = `async (gossip, stack, config) => {\n${codeUnder('In secret-stack')}\nreturn peer\n}`
  const run = runInThisContext(code) as (...args: unknown[]) => Promise<Peer>
  const peer = await started(t, run(gossip, ssb.stack(), { keys: ssb.generate(), path: join(folder, 'manual') }))
  t.equal((await peer.pullGossip.open()).store.register(`${peer.id}/name`).value, 'Ann')
  const example = readFileSync(new URL('../../../example/networks/hyperswarm-signed.cjs', import.meta.url), 'utf8')
  t.ok(example.includes(codeUnder('In a hyperswarm')), 'test/docs/networks.test.ts runs that for hyperswarm')
})

test('shares its secret files with ssb-keys', { skip }, async (t) => {
  const [ours, theirs] = [join(folder, 'ours'), join(folder, 'theirs')]
  await createIdentity(ours)
  for (const path of [ours, theirs]) t.equal(ssb.loadOrCreateSync(path).id, (await readIdentity(path)).identity)
})
