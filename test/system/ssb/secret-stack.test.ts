/**
 * Tests the plugin in the real secret-stack, also beside the plugin of the last release.
 */
import { join } from 'node:path'
import { promisify } from 'node:util'
import test from 'tape'
import { createStore } from '../../../index.js'
import { gossip, type Plugin } from '../../../addons/entries/secret-stack.js'
import { signed, type SsbKeys } from '../../../addons/entries/signed.js'
import { createIdentity, readIdentity } from '../../../cli/host/identity-file.js'
import { lack } from '../../support/lack.js'
import { until } from '../../support/nodes.js'
import { openRelease, type Project } from '../../support/released.js'
import { codeOf } from '../../support/thrown.js'
import { dumpsOf, restoreFolder } from '../dumps/dumps.js'
import type { PluginFolder } from '../dumps/servers.js'
import { bare, dial, folder, net, relayTo, skip, ssb, started, statusAt, tell } from './support.js'

const { project, why } = openRelease()
const skipOld = skip || lack(why)

async function oldGossip(): Promise<typeof gossip> {
  return (await (project as Project).load<{ gossip: typeof gossip }>('./secret-stack')).gossip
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

test('keeps a connection to a peer without the plugin, and one that is idle', { skip }, async (t) => {
  const timers = { inactivity: 1_500 }
  const [ann, bob] = await Promise.all([bare(t, { timers }), bare(t, { timers })])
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

for (const old of ['neither', 'the dialler', 'the other']) {
  const title = `replicates again on the same connection after a long pause when ${old} has the plugin of the last release`
  test(title, { skip: skipOld }, async (t) => {
    const make = await oldGossip()
    const config = { timers: {}, version: old === 'neither' ? 8 : 6 }
    const options = { limits: { pingMs: 100, timeoutMs: 600 } }
    const ann = await bare(t, config, options, old === 'the dialler' ? make : gossip)
    const bob = await bare(t, config, options, old === 'the other' ? make : gossip)
    const { address, sockets } = await relayTo(t, bob.getAddress('device'))
    const rpc = await promisify(ann.connect)(address)
    await tell(ann, 'before', bob)
    for (const socket of sockets) socket.cork()
    const current = old === 'the dialler' ? bob : ann
    await until('the session had ended', () => !current.store.coherent)
    for (const socket of sockets) socket.uncork()
    await Promise.all([tell(ann, 'after', bob), tell(bob, 'after', ann)])
    await until('it was coherent', () => current.store.coherent)
    t.equal(rpc.closed, false)
  })
}

for (const version of [6, 8]) {
  const options = { limits: { pingMs: 100, timeoutMs: 600, helloMs: 200, backoffMsMin: 10, backoffMsMax: 50 } }

  test(`lets secret-stack ${version} close a dead connection at both ends`, { skip }, async (t) => {
    const config = { timers: { inactivity: 2_500 }, version }
    const [ann, bob] = await Promise.all([bare(t, config, options), bare(t, config, options)])
    const { address, sockets } = await relayTo(t, bob.getAddress('device'))
    const rpc = await promisify(ann.connect)(address)
    await tell(ann, 'before', bob)
    for (const socket of sockets) socket.unpipe()
    await until('both ends had closed', () => rpc.closed && bob.peers[ann.id]?.length === 0)
    await dial(ann, bob)
    await tell(ann, 'after', bob)
    t.equal(bob.peers[ann.id]?.length, 1)
  })

  test(`replicates again in secret-stack ${version} when a stall outlasts the dialler's call`, { skip }, async (t) => {
    const [ann, bob] = await Promise.all([bare(t, { timers: {}, version }, options), bare(t, { timers: {}, version }, options)])
    const { address, sockets } = await relayTo(t, bob.getAddress('device'))
    const rpc = await promisify(ann.connect)(address)
    await tell(ann, 'before', bob)
    let isUnanswered = false
    ann.store.on('error', (error) => isUnanswered ||= codeOf(error) === 'ERR_HELLO')
    bob.store.on('error', () => {})
    for (const socket of sockets) socket.cork()
    await until('the dialler had called in vain', () => isUnanswered)
    for (const socket of sockets) socket.uncork()
    await Promise.all([tell(ann, 'after', bob), tell(bob, 'after', ann)])
    t.equal(rpc.closed, false)
  })
}

for (const [version, dump] of dumpsOf<PluginFolder>('secret-stack')) {
  test(`keeps a folder of ${version} for its identity, and starts with a replaced secret`, { skip: skipOld }, async (t) => {
    const [{ keys: first, friend }, restored, journal] = [dump, ssb.generate(), restoreFolder(dump.folder)]
    const visit = async (keys: SsbKeys, status: string, make = gossip): Promise<unknown[]> => {
      const peer = await bare(t, { keys }, { journal }, make)
      const found = [first, restored, friend].map((one) => statusAt(peer, one))
      await tell(peer, status)
      await peer.stop()
      return found
    }
    t.deepEqual(await visit(restored, 'two'), [undefined, undefined, undefined])
    t.deepEqual(await visit(first, 'three'), ['one', undefined, 'friend'])
    t.deepEqual(await visit(restored, 'four'), [undefined, 'two', undefined])
    t.deepEqual(await visit(first, 'five', await oldGossip()), ['three', undefined, 'friend'])
  })
}

test('signs with keys that ssb-keys made for another format of feeds', { skip }, async (t) => {
  const [ann, bob] = await Promise.all([bare(t, { keys: ssb.generate('ed25519', undefined, 'buttwoo-v1') }), bare(t)])
  await dial(ann, bob)
  await tell(ann, 'Soup?', bob)
  t.equal(ann.me.identity, ann.id)
})

test('shares its secret files with ssb-keys', { skip }, async (t) => {
  const [ours, theirs] = [join(folder, 'ours'), join(folder, 'theirs')]
  await createIdentity(ours)
  for (const path of [ours, theirs]) t.equal(ssb.loadOrCreateSync(path).id, (await readIdentity(path)).identity)
})
