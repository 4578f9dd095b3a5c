/**
 * Uses a store's journal, or a room, as an app does.
 *
 *     node storage.mjs store|rooms FOLDER churn|count|restore|held
 */
import { closeSync, openSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { createStore } from 'pull-gossip'
import { openJournal } from 'pull-gossip/journal'
import { createRooms } from 'pull-gossip/rooms'

const [kind, folder, action] = process.argv.slice(2)
const options = { host: 'alpha', restored: action === 'restore' }
const rooms = kind === 'rooms' ? await createRooms({ ...options, journal: folder }) : null
// Windows reserves the file name `con`.
const store = await rooms?.open('con') ?? createStore({ ...options, journal: await openJournal(folder) })
const file = join(folder, rooms === null ? 'journal' : 'rooms/room-con.journal')
const calls = store.counter('calls')

async function write() {
  store.register('text').write(String(calls.increment().value).padEnd(15_000))
  await store.settled({ disk: true })
}

if (action === 'churn') {
  for (;;) {
    await write()
    console.log(`sure ${calls.value} ${statSync(file).size}`)
  }
}
await write()
if (action === 'held') {
  const reader = openSync(file, 'r')
  console.log(await store.compact().catch(({ code }) => code))
  await write()
  setTimeout(closeSync, 100, reader)
}
await store.compact()
console.log(`${calls.value} calls by ${store.explain('calls')[0].cells.length} authors`)
await store.close()
// Only at a folder's last use: wine keeps no birth times, and a renamed file looks like a copy there.
if (action === 'count') await rooms?.rename('con', 'Con')
await rooms?.close()
