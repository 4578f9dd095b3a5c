/**
 * Tests the writes that a page leaves in localStorage, on a stand-in for the browser's storage.
 */
import { setImmediate as turn } from 'node:timers/promises'
import test, { type Test } from 'tape'
import { createStore, link, type Store } from '../../../index.js'
import { PackedJournal } from '../../../addons/journal/tabs/packed-journal.js'
import { TabLock } from '../../../addons/journal/tabs/tab-lock.js'
import { until } from '../../support/nodes.js'
import { warningsIn } from '../../support/warnings.js'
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
  const pages: EventTarget[] = []
  const open = async (): Promise<PackedJournal> => {
    pages.push(page = new EventTarget())
    storage.tab += ' next'
    const lock = new TabLock('app')
    await lock.request('steal')
    return PackedJournal.open('app', lock)
  }
  const load = async (): Promise<Store> => {
    const store = createStore({ host: 'page', journal: await open() })
    store.counter('loads').increment()
    await store.settled({ disk: true })
    return store
  }
  return { storage, local, pages, open, load, dispatch: (type: string) => page.dispatchEvent(new Event(type)) }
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

test("keeps what a later page has left when an earlier one returns from the browser's cache", async (t) => {
  const { storage, load, dispatch, pages } = browserOf(t)
  for (const amount of [1, 10]) {
    const store = await load()
    storage.isHanging = true
    store.counter('clicks').increment(amount)
    dispatch('pagehide')
    await turn()
    storage.isHanging = false
  }
  pages[0]?.dispatchEvent(new Event('pageshow'))
  const next = await load()
  t.equal(next.counter('clicks').value, 11)
  await next.close()
})

test("can discard a journal from before the site's data was cleared when its page has left writes", async (t) => {
  const { storage, load, open, dispatch } = browserOf(t)
  const first = await load()
  storage.clear()
  first.counter('clicks').increment()
  await first.settled({ disk: true })
  storage.isHanging = true
  first.counter('clicks').increment()
  dispatch('pagehide')
  await turn()
  storage.isHanging = false
  defineGlobals(t, { performance: { timeOrigin: Date.now() + 1, now: performance.now.bind(performance) } })
  const warnings = warningsIn(t)
  t.deepEqual([await (await open()).discardIfCleared(), warnings.length], [true, 1])
})
