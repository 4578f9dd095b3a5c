/**
 * Tests rooms in a real folder whose disk ends a sync only when the test says so.
 */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import test, { type Test } from 'tape'
import type { Journal } from '../../../../lib/protocol/persistence/journal.js'
import { journalsInFolder } from '../../../../addons/entries/rooms.js'
import { until } from '../../../support/deadline.js'
import { scratchFolder } from '../../../support/scratch.js'
import { slow } from '../../../support/slow.js'

const syncMs = 1
const threads = Number(process.env['UV_THREADPOOL_SIZE'] ?? 4)

/** Timers fire in order, so each journal has asked for its due sync after this. */
const pastSyncMs = () => setTimeout(5 * syncMs)

function write(journal: Journal): Promise<void> {
  return new Promise((resolve, reject) => journal.write([['key', 'value']], (error) => error ? reject(error) : resolve()))
}

async function folderOf(t: Test, count: number) {
  const path = scratchFolder()
  const storage = journalsInFolder(path, { limits: { syncMs } })
  const index = await storage.open('')
  const rooms = await Promise.all(Array.from({ length: count }, (_, number) => storage.open(`r${number}`)))
  await Promise.all(rooms.map(write))
  // A close syncs, so that no sync is left when the disk gets slow.
  await Promise.all(rooms.map((room) => new Promise((resolve) => room.close(resolve))))
  for (const number of rooms.keys()) rooms[number] = await storage.open(`r${number}`)
  const inodes = rooms.map((_, number) => fs.statSync(join(path, `rooms/room-r${number}.journal`)).ino)

  const running: { room: number; end: (error?: Error) => void }[] = []
  const { fdatasync } = fs
  const held = (fd: number, done: fs.NoParamCallback): void => {
    running.push({ room: inodes.indexOf(fs.fstatSync(fd).ino), end: (error) => done(error ?? null) })
  }
  Object.assign(fs, { fdatasync: held })
  syncBuiltinESMExports()
  t.teardown(async () => {
    Object.assign(fs, { fdatasync })
    syncBuiltinESMExports()
    for (const { end } of running) end()
    for (const journal of [...rooms, index]) await new Promise((resolve) => journal.close(resolve))
  })

  return {
    running,
    write: (room: number) => write(rooms[room] as Journal),
    /** Ends the oldest running sync, and resolves with its room. */
    async endSync(error?: Error): Promise<number> {
      const { room, end } = await until('a sync runs', () => running.shift() ?? null)
      end(error)
      return room
    }
  }
}

async function makeSyncsDue(folder: { write(room: number): Promise<void> }, count: number): Promise<void> {
  for (let room = 0; room < count; room += 1) await folder.write(room)
  await pastSyncMs()
}

test('writes to a synced room while no sync of 40 other rooms has ended', slow, async (t) => {
  const folder = await folderOf(t, 41)
  await makeSyncsDue(folder, 40)
  await folder.write(40)
  t.ok(folder.running.length > 0 && folder.running.length < threads, 'the syncs leave a thread for writes')
})

test("holds a write until its own room's due sync has ended, and lets that sync go first", slow, async (t) => {
  const folder = await folderOf(t, 43)
  await makeSyncsDue(folder, 40)
  let isWritten = false
  const writing = folder.write(39).then(() => (isWritten = true))
  const ahead = folder.running.length
  let others = 0
  // A write that did not wait would end before these later ones.
  for (const synced of [40, 41, 42]) await folder.write(synced)
  t.notOk(isWritten, 'unsynced writes do not pile up')
  while (await folder.endSync() !== 39) others += 1
  await writing
  t.ok(others <= ahead + 1, `${others} syncs of other rooms came first`)
})

test('syncs the other rooms after more syncs have failed than there are threads', slow, async (t) => {
  const count = 2 * threads
  const folder = await folderOf(t, count)
  await makeSyncsDue(folder, count)
  const tried = new Set<number>()
  for (let turn = 0; turn < count; turn += 1) tried.add(await folder.endSync(new Error('EIO')))
  t.equal(tried.size, count)
})

test('syncs a quiet room while writes wait in all other rooms', slow, async (t) => {
  const busy = 20
  const folder = await folderOf(t, busy + 1)
  await makeSyncsDue(folder, busy + 1)
  for (let room = 0; room < busy; room += 1) void folder.write(room)
  let others = 0
  for (let room = await folder.endSync(); room !== busy && others <= 2 * busy; room = await folder.endSync()) {
    others += 1
    await folder.write(room)
    await pastSyncMs()
    void folder.write(room)
  }
  t.ok(others <= 2 * busy, `${others} syncs of other rooms came first`)
})
