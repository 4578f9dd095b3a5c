/**
 * Samples of journals whose writes no peer has confirmed.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as main from '../../../index.js'
import * as files from '../../../addons/entries/journal.js'
import { exportOf } from '../../addons/journal/renew/folders.js'
import { eventually } from '../../support/deadline.js'
import { isAtLeast, load, type Sample } from './sample.js'

type Package = typeof main & typeof files
type Work = (store: main.Store) => unknown

const today = { ...main, ...files }

async function start(from: Package, folder: string, host = 'host'): Promise<main.Store> {
  return from.createStore({ host, journal: await from.openJournal(folder) })
}

/** Starts the host, and stops it after some work. */
async function run(from: Package, folder: string, ...works: Work[]): Promise<void> {
  const store = await start(from, folder)
  for (const work of works) await work(store)
  await store.close()
}

function count(amount: number): Work {
  return (store) => store.counter('n').increment(amount)
}

function meet(peer: main.Store): Work {
  return async (store) => {
    main.link(store, peer)
    await eventually(() => store.coherent && peer.coherent && store.counter('n').value === peer.counter('n').value)
    await store.settled()
  }
}

/** Lets today's host meet its peer, and returns the count that they agree on. */
async function countWith(folder: string, peer: main.Store): Promise<number> {
  await run(today, folder, meet(peer))
  await peer.close()
  return peer.counter('n').value
}

/** A host has given its writes to a peer by an export. 0.1.0 does not record its exports. */
export const exported: Sample = {
  name: 'exported',
  since: '0.2.0',
  async write(project, folder) {
    const old = await load<Package>(project, '.', './journal')
    const save: Work = async (store) => writeFileSync(join(folder, 'export.ndjson'), await exportOf(store))
    await run(old, join(folder, 'host'), count(1))
    await run(old, join(folder, 'host'), count(10), save)
    return null
  },
  async check(t, folder) {
    const peer = main.createStore({ host: 'peer' })
    await peer.importFrom(readFileSync(join(folder, 'export.ndjson'), 'utf8'))
    for (const amount of [100, 1_000]) await run(today, join(folder, 'host'), count(amount))
    t.equal(await countWith(join(folder, 'host'), peer), 1_111)
  }
}

/** A host has written on a backup without knowing it. Only its peer has what the backup lacks. */
export const restored: Sample = {
  name: 'restored',
  async write(project, folder) {
    const old = await load<Package>(project, '.', './journal')
    const [host, peer] = [join(folder, 'host'), await start(old, join(folder, 'peer'), 'peer')]
    await run(old, host, count(1), meet(peer))
    const backup = readFileSync(join(host, 'journal'))
    await run(old, host, count(10), count(10), count(10), meet(peer))
    await peer.close()
    writeFileSync(join(host, 'journal'), backup)
    await run(old, host, count(100))
    return null
  },
  // A copy begins a new life. It can move the writes of the earlier one only by their timeline, which 0.4.0 added.
  canOpen: ({ version, isInPlace }) => isInPlace || isAtLeast(version, '0.4.0'),
  async check(t, folder) {
    // The first start converts the entries of older releases.
    await run(today, join(folder, 'host'))
    await run(today, join(folder, 'host'), count(1_000))
    t.equal(await countWith(join(folder, 'host'), await start(today, join(folder, 'peer'), 'peer')), 1_131)
  }
}

/** Releases have kept the earlier values of a register until a peer confirmed the later ones. */
export const overwritten: Sample = {
  name: 'overwritten',
  async write(project, folder) {
    const old = await load<Package>(project, '.', './journal')
    for (const value of ['value-1', 'value-2', 'value-3']) await run(old, folder, (store) => store.register('r').write(value))
    return null
  },
  async check(t, folder) {
    await run(today, folder, (store) => t.equal(store.register('r').value, 'value-3'), (store) => store.compact())
    t.deepEqual(readFileSync(join(folder, 'journal'), 'latin1').match(/value-[12]/g), null)
  }
}
