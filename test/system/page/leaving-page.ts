/**
 * The page of leaving.test.ts. It opens a store in one of three ways, and controls when the journal
 * hears that a transaction has ended.
 */
import { createGroups } from '../../../addons/groups/page/index.js'
import type { Store } from '../../../lib/host/store/store.js'
import { register } from '../../../addons/entries/kinds.js'
import { keepNode } from '../../../addons/entries/browser.js'
import { createRooms, takeover } from '../../../addons/rooms/page/index.js'

type Transaction = EventTarget & { mode: string; db: { name: string }; oncomplete(): void }

declare const IDBDatabase: { prototype: { transaction: (...args: unknown[]) => Transaction } }

type PageStore = Pick<Store, 'register' | 'names'>

/** The transactions that have ended, and whose journal has not heard of it; null while it hears at once. */
let held: Transaction[] | null = null
let hasStored = false

const { transaction } = IDBDatabase.prototype
IDBDatabase.prototype.transaction = function(...args) {
  const begun = transaction.apply(this, args)
  // The index of rooms and the list of groups go on.
  const isOfStore = /kept$|\/.+/.test(begun.db.name)
  begun.addEventListener('complete', (event) => {
    if (begun.mode !== 'readwrite' || !isOfStore) return
    hasStored = true
    if (held === null) return
    event.stopImmediatePropagation()
    held.push(begun)
  })
  return begun
}

async function until(isDone: () => boolean): Promise<void> {
  while (!isDone()) await new Promise((resolve) => setTimeout(resolve, 5))
}

const ways: Record<string, (link: string) => Promise<PageStore>> = {
  async keepNode() {
    const tab = keepNode('kept', () => ({ connect: '/', kinds: [register], stamps: 'any' }))
    await until(() => tab.value !== null)
    return tab.value?.store as PageStore
  },
  async rooms() {
    const rooms = await createRooms({ journal: 'rooms', takeover, options: () => ({ stamps: 'any' }) })
    const store = await rooms.open('list')
    rooms.connect('/')
    return store as unknown as PageStore
  },
  async groups(link) {
    const groups = await createGroups({ journal: 'groups', connect: '/' })
    return groups.open(await groups.join(link))
  }
}

async function open(way: string, link: string): Promise<PageStore> {
  return Object.assign(globalThis, { store: await ways[way]?.(link) }).store as PageStore
}

/**
 * Writes a note once the last row has arrived, while a slow disk has stored few rows. Resolves when
 * the next transaction has ended. The journal never begins another.
 */
async function writeDuringSync(store: PageStore, lastRow: string): Promise<void> {
  // The first transaction of `keepNode` only marks the new database. A batch can be waiting behind it, and lacks the note.
  await until(() => hasStored && store.register('row/0').value !== undefined)
  const ended = held = [] as Transaction[]
  await until(() => store.register(lastRow).value !== undefined && ended.length > 0)
  store.register('note').write('Buy milk')
  ended.shift()?.oncomplete()
  await until(() => ended.length > 0)
}

Object.assign(globalThis, { openStore: open, writeDuringSync, until })
