/**
 * The page of browser-journal.test.ts. It runs a store with a journal in IndexedDB.
 */
import { createStore, openJournal } from '../../../addons/entries/browser.js'

async function open(): Promise<void> {
  const journal = await openJournal('clicks')
  const store = createStore({ journal })
  Object.assign(globalThis, { store, journal, clicks: store.counter('clicks') })
}

/** Fires the events with which a browser puts this page into the back/forward cache, or takes it out. */
function cache(type: 'pagehide' | 'pageshow'): void {
  ;(globalThis as unknown as EventTarget).dispatchEvent(Object.assign(new Event(type), { persisted: true }))
}

Object.assign(globalThis, { open, openJournal, cache })
