/**
 * Samples of signed stores: their signatures, and the follows, blocks and strays of a follow graph.
 */
import * as main from '../../../index.js'
import * as files from '../../../addons/entries/journal.js'
import * as signing from '../../../addons/entries/signed.js'
import { bob, carl, eve, net, person } from '../../addons/signed/hosts.js'
import { eventually } from '../../support/deadline.js'
import { load, type Sample } from './sample.js'

export type Package = typeof main & typeof files & typeof signing

export const today: Package = { ...main, ...files, ...signing }
export const entries = ['.', './journal', './signed']
const { keys, id } = person('the writer of samples')

export const signatures: Sample = {
  name: 'signatures',
  since: '0.4.0',
  async write(project, folder) {
    const old = await load<Package>(project, ...entries)
    const journal = await old.openJournal(folder)
    const store = old.createStore({ signed: await old.signed({ keys, follow: [] }), net, journal })
    store.counter('likes').increment(3)
    store.register(`${id}/name`).write('Ann ä')
    await store.close()
    return null
  },
  async check(t, folder) {
    const journal = await today.openJournal(folder)
    const store = today.createStore({ signed: await today.signed({ keys, follow: [] }), net, journal })
    const peer = today.createStore({ signed: await today.signed({ keys: bob.keys, follow: [id] }), net })
    store.counter('likes').increment()
    today.link(store, peer)
    await store.settled()
    t.deepEqual([peer.counter('likes').value, peer.register(`${id}/name`).value], [4, 'Ann ä'], 'a peer accepts the signatures')
    await Promise.all([store.close(), peer.close()])
  }
}

async function openGraph(from: Package, journal: Awaited<ReturnType<Package['openJournal']>>) {
  const graph = from.followGraph()
  const store = from.createStore({
    signed: await from.signed({ keys, follow: graph }),
    net,
    journal
  })
  await graph.ready
  return { graph, store }
}

/** Follows Bob, blocks Eve, and keeps the data of Carl, who is no longer followed. */
export async function writeGraph(from: Package, folder: string): Promise<null> {
  await using journal = await from.openJournal(folder)
  const { graph, store } = await openGraph(from, journal)
  for (const one of [bob, carl]) graph.follow(one.id)
  graph.block(eve.id)
  const his = from.createStore({ signed: await from.signed({ keys: carl.keys, follow: [] }), net })
  his.register(`${carl.id}/name`).write('Carl')
  from.link(store, his)
  await eventually(() => store.register(`${carl.id}/name`).value === 'Carl')
  await his.close()
  graph.unfollow(carl.id)
  await store.compact()
  await store.close()
  return null
}

/** Returns what is left of `writeGraph`. With `compacts`, it compacts the sets and rewrites the journal. */
export async function readGraph(from: Package, folder: string, compacts = true): Promise<Record<string, unknown>> {
  await using journal = await from.openJournal(folder)
  const { graph, store } = await openGraph(from, journal)
  const found = { bob: graph.value.get(bob.id), eve: graph.value.get(eve.id), isCarlStray: graph.strays().has(carl.id) }
  if (compacts) await store.compact()
  await store.close()
  return found
}

export const writtenGraph = { bob: 1, eve: -1, isCarlStray: true }

export const followGraph: Sample = {
  name: 'follow-graph',
  since: '0.8.0',
  write: async (project, folder) => writeGraph(await load(project, ...entries), folder),
  check: async (t, folder) => t.deepEqual(await readGraph(today, folder), writtenGraph)
}

/** The journal of a device that has frozen Carl's key. */
export const frozenKey: Sample = {
  name: 'frozen-key',
  since: '0.20.0',
  async write(project, folder) {
    const old = await load<Package>(project, ...entries)
    const { graph, store } = await openGraph(old, await old.openJournal(folder))
    graph.follow(carl.id)
    const his = old.createStore({ signed: await old.signed({ keys: carl.keys, follow: [] }), net })
    his.register(`${carl.id}/name`).write('Carl')
    old.link(store, his)
    await eventually(() => store.register(`${carl.id}/name`).value === 'Carl')
    await his.close()
    graph.block(carl.id, { keep: true })
    await store.close()
    return null
  },
  async check(t, folder) {
    const { graph, store } = await openGraph(today, await today.openJournal(folder))
    t.deepEqual([graph.value.get(carl.id), store.register(`${carl.id}/name`).value], [-1, 'Carl'], 'blocked, and still shown')
    await store.close()
  }
}
