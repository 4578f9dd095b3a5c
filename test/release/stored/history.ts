/**
 * A sample of what a host remembers beside its values: its earlier follows, and when a name's use began.
 */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tape'
import type { Store } from '../../../index.js'
import type { Signed, SignedOptions } from '../../../addons/entries/signed.js'
import { entriesIn, exportOf, withHost } from '../../addons/journal/renew/folders.js'
import { ann, bob, carl, eve, net } from '../../addons/signed/hosts.js'
import { load, type Sample } from './sample.js'
import { entries, today, type Package } from './signed.js'

type Work = (store: Store, me: Signed) => unknown

const hourMs = 3_600_000

/** Starts Ann's host, with a journal if there is a folder, and stops it after some work. */
async function run(from: Package, folder: string | null, follow: SignedOptions['follow'], ...works: Work[]): Promise<void> {
  const me = await from.signed({ keys: ann.keys, follow })
  const store = from.createStore({ signed: me, net, ...folder !== null && { journal: await from.openJournal(folder) } })
  for (const work of works) await work(store, me)
  await store.close()
}

/** Syncs with Bob, who counts 1, with Carl, who counts 10, and with Eve, who counts 100. */
async function meetAll(store: Store): Promise<void> {
  const peers = await Promise.all([bob, carl, eve].map(async ({ keys }, i) => {
    const peer = today.createStore({ signed: await today.signed({ keys, follow: [] }), net })
    // Ann does not take the count of a person whom she does not follow.
    peer.on('undelivered', () => {})
    peer.counter('n').increment(10 ** i)
    today.link(store, peer)
    await peer.ready()
    return peer
  }))
  await store.ready()
  await Promise.all(peers.map((peer) => peer.close()))
}

/** Writes an export with three calls, and a journal in which a list has since replaced the call for Carl. */
async function writeCalls(old: Package, folder: string): Promise<void> {
  await run(old, join(folder, 'calls'), [], async (store, me) => {
    for (const { id } of [bob, carl]) me.follow(id)
    me.block(eve.id)
    writeFileSync(join(folder, 'calls.ndjson'), await exportOf(store))
  })
  await run(old, join(folder, 'calls'), [carl.id])
}

/** Writes a journal in which a list hides Eve's count, which a follow graph has stored. */
async function writeStrays(old: Package, folder: string): Promise<void> {
  const hers = old.createStore({ signed: await old.signed({ keys: eve.keys, follow: [] }), net })
  hers.counter('n').increment(100)
  await run(old, join(folder, 'strays'), old.followGraph(), async (store) => store.importFrom(await exportOf(hers)))
  await run(old, join(folder, 'strays'), [])
  await hers.close()
}

/**
 * Writes a journal with two extended counters, and exports of counts that have not reached that journal.
 * The counts of 20 belong to the counters' present use, and those of 300 had expired before it began.
 */
async function writeExtended(old: Package, folder: string): Promise<void> {
  const ends = { dated: Date.parse('2100-01-01'), lasting: 'never' } as const
  const count = (store: Store, amount: number): void => {
    for (const name of Object.keys(ends)) store.counter(name).increment(amount, { expire: store.now() + hourMs })
  }
  const hub = old.createStore({ host: 'alpha', journal: await old.openJournal(join(folder, 'extended')) })
  count(hub, 1)
  for (const [name, expire] of Object.entries(ends)) hub.counter(name).increment(1, { expire })
  await hub.close()
  for (const [host, amount, agoMs] of [['late', 20, 0], ['expired', 300, 24 * hourMs]] as const) {
    const store = old.createStore({ host, now: () => Date.now() - agoMs })
    count(store, amount)
    writeFileSync(join(folder, `${host}.ndjson`), await exportOf(store))
    await store.close()
  }
}

async function checkFollows(t: Test, folder: string): Promise<void> {
  const restore: Work = (store) => store.importFrom(readFileSync(join(folder, 'calls.ndjson'), 'utf8'))
  const reads = (count: number, what: string): Work => (store) => t.equal(store.counter('n').value, count, what)
  await run(today, null, [], restore, meetAll, reads(11, 'an import repeats the follows'))
  await run(today, null, 'all', restore, meetAll, reads(11, 'an import repeats the block'))
  await run(today, join(folder, 'calls'), [], restore, meetAll, reads(1, 'an import does not repeat a replaced follow'))
  await run(today, join(folder, 'strays'), [], reads(0, 'a list hides what a graph has stored'))
  await run(today, join(folder, 'strays'), [eve.id], reads(100, 'the hidden data is still there'))
}

/** Only the opening after ten years needs the stored beginning, because the late counts have then expired. */
function checkExtended(t: Test, folder: string): Promise<void> {
  return withHost(join(folder, 'extended'), {}, async (store) => {
    for (const host of ['late', 'expired']) await store.importFrom(readFileSync(join(folder, `${host}.ndjson`), 'utf8'))
    t.deepEqual(['dated', 'lasting'].map((name) => store.counter(name).value), [22, 22], 'only counts of this use are added')
  })
}

export const history: Sample = {
  name: 'history',
  since: '0.19.0',
  async write(project, folder, version) {
    const old = await load<Package>(project, ...entries)
    for (const write of [writeCalls, writeStrays, writeExtended]) await write(old, folder)
    // Only that release writes these marks, so its sample must have them.
    if (version === '0.19.0') assert.match(entriesIn(join(folder, 'strays')).get('o') ?? '', /~with calls.*~with a follow graph/)
    return null
  },
  async check(t, folder) {
    await checkFollows(t, folder)
    await checkExtended(t, folder)
  }
}
