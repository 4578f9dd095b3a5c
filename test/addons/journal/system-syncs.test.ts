/**
 * Tests that a confirmed write was synced by the operating system. The tests of crashes use a simulated disk, and cannot see that.
 */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { createStore, type Store } from '../../../index.js'
import { openJournal } from '../../../addons/entries/journal.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { scratchFolder } from '../../support/scratch.js'

/** Returns a list that gets, when a sync ends, what the synced file held when that sync began. */
function syncedTextsIn(t: Test, folder: string): string[] {
  const texts: string[] = []
  const { fdatasync } = fs
  const watched = (fd: number, done: fs.NoParamCallback): void => {
    const { ino } = fs.fstatSync(fd, { bigint: true })
    const paths = fs.readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name))
    const path = paths.find((one) => fs.statSync(one, { bigint: true, throwIfNoEntry: false })?.ino === ino)
    const text = path === undefined ? '' : fs.readFileSync(path, 'latin1')
    fdatasync(fd, (error) => {
      texts.push(text)
      done(error)
    })
  }
  Object.assign(fs, { fdatasync: watched })
  syncBuiltinESMExports()
  t.teardown(() => {
    Object.assign(fs, { fdatasync })
    syncBuiltinESMExports()
  })
  return texts
}

const sorts: Record<string, (t: Test, folder: string) => Promise<Store>> = {
  async 'a store'(t, folder) {
    const store = createStore({ host: 'shop', journal: await openJournal(folder) })
    t.teardown(() => store.close())
    return store
  },
  async 'a room'(t, folder) {
    const rooms = await createRooms({ host: 'shop', journal: folder })
    t.teardown(() => rooms.close())
    return rooms.open('orders')
  }
}

for (const [sort, open] of Object.entries(sorts)) {
  test(`has synced the file of ${sort} when settled({ disk: true }) resolves`, async (t) => {
    const folder = scratchFolder()
    const synced = syncedTextsIn(t, folder)
    const store = await open(t, folder)
    for (const order of ['first order', 'second order']) {
      store.register('last').write(order)
      await store.settled({ disk: true })
      t.ok(synced.some((text) => text.includes(order)), order)
    }
  })
}
