/**
 * Tests the writes that a page leaves in localStorage, on a stand-in for the browser's storage.
 */
import { setImmediate as turn } from 'node:timers/promises'
import test, { type Test } from 'tape'
import { createStore, link, type Store } from '../../index.js'
import { PackedJournal } from '../../lib/journal/tabs/packed-journal.js'
import { TabLock } from '../../lib/journal/tabs/tab-lock.js'
import { until } from '../support/nodes.js'
import { defineGlobals, PageStorage } from './page-storage.js'

function browserOf(t: Test) {
  const storage = new PageStorage(t)
  const local = new Map<string, string>()
  const localStorage = {
    getItem: (key: string) => local.get(key) ?? null,
    setItem: local.set.bind(local),
    removeItem: local.delete.bind(local)
  }
  let page = new EventTarget()
  const addEventListener = (type: string, listener: () => void): void => page.addEventListener(type, listener)
  defineGlobals(t, { document: {}, localStorage, addEventListener })
  const load = async (): Promise<Store> => {
    page = new EventTarget()
    storage.tab += ' next'
    const lock = new TabLock('app')
    await lock.request('steal')
    const store = createStore({ host: 'page', journal: await PackedJournal.open('app', lock) })
    store.counter('loads').increment()
    await store.settled({ disk: true })
    return store
  }
  return { storage, local, load, dispatch: (type: string) => page.dispatchEvent(new Event(type)) }
}

test('gives the next page the writes that wait behind a transaction, and counts them once', async (t) => {
  const { storage, local, load, dispatch } = browserOf(t)
  const first = await load()
  storage.isHanging = true
  first.counter('clicks').increment()
  for (let i = 0; i < 5; i += 1) await turn()
  first.counter('clicks').increment(10)
  first.register('title').write('last')
  dispatch('pagehide')
  storage.isHanging = false
  const [next, peer] = [await load(), createStore({ host: 'peer' })]
  t.deepEqual([next.counter('clicks').value, next.register('title').value, local.size], [11, 'last', 0])
  next.counter('clicks').increment(100)
  link(next, peer)
  await until('the peer has all', () => peer.counter('clicks').value === 111 && peer.register('title').value === 'last')
  await Promise.all([next.close(), peer.close()])
})

test('ignores what a page has left when that page has come back, and has written on', async (t) => {
  const { local, load, dispatch } = browserOf(t)
  const first = await load()
  first.counter('clicks').increment()
  dispatch('pagehide')
  const left = [...local]
  dispatch('pageshow')
  t.deepEqual([left.length, local.size], [1, 0])
  first.counter('clicks').increment(10)
  await first.settled({ disk: true })
  // A browser that crashes may forget a removal.
  for (const [key, text] of left) local.set(key, text)
  const next = await load()
  t.deepEqual([next.counter('clicks').value, local.size], [11, 0])
  await next.close()
})
