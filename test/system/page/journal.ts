/**
 * The page of browser-level.test.ts. It runs the conformance suite and a store on browser-level.
 */
import { BrowserLevel } from 'browser-level'
import { createStore, type Store } from '../../../index.js'
import { journalFaults, openLevel, type Durable } from '../../../addons/entries/level.js'

// Only this file uses Web Locks, so the type is declared here.
declare const navigator: { locks: { request(name: string, run: () => Promise<void>): Promise<void> } }

let places = 0

/** Runs the conformance suite on browser-level. */
function faults(durable: Durable): Promise<string[]> {
  return journalFaults(() => {
    places += 1
    const db = new BrowserLevel(`${durable} ${places}`)
    return { open: () => openLevel(db, { durable }) }
  })
}

/** Resolves when this page has the lock. The browser releases it when the page ends. */
function locked(name: string): Promise<void> {
  return new Promise((resolve) => {
    navigator.locks.request(name, () => {
      resolve()
      return new Promise(() => {})
    }).catch(() => {}) // A test steals the lock.
  })
}

/** Opens the store when no other page has it. */
async function open(durable: Durable): Promise<void> {
  await locked('journal')
  const store = createStore({
    host: 'page',
    journal: await openLevel(new BrowserLevel('journal'), { durable }),
    limits: { diskRetryMs: 50 }
  })
  const events: string[] = []
  store.on('unwritable', () => events.push('unwritable'))
  store.on('writable', () => events.push('writable'))
  Object.assign(globalThis, { store, clicks: store.counter('clicks'), events, authors: () => authorsOf(store) })
}

/** Returns the authors of the counter's cells. */
function authorsOf(store: Store): string[] {
  return store.explain('clicks')[0]?.cells.map(({ author }) => author) ?? []
}

Object.assign(globalThis, { faults, open })
