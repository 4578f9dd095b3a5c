/**
 * Tests the index of rooms on a simulated disk: its format, its writes, and its size.
 */
import test from 'tape'
import type { RoomJournals } from '../../../../addons/rooms/storage/journals.js'
import { RoomIndex } from '../../../../addons/rooms/storage/room-index.js'
import { all, close, held, Place, rejected, write } from '../../journal/places.js'
import { codeOf } from '../../../support/thrown.js'

/** The index is on `place`, and each room on a disk of its own. */
function journalsAt(place: Place): RoomJournals {
  return { open: async (name) => name === '' ? place.open('sync') : new Place().open(), remove: async () => {} }
}

function rowsOf(index: RoomIndex): Record<string, string> {
  return Object.fromEntries([...index.names()].map((name) => {
    const row = index.get(name)
    return [name, `${row?.digest}${row?.isRestored === true ? ' restored' : ''}`]
  }))
}

async function placeWith(entries: Record<string, string>): Promise<Place> {
  const place = new Place()
  const journal = place.open()
  all(journal)
  await write(journal, Object.entries(entries))
  await close(journal)
  return place
}

const format1 = { 'o': '["rooms of createRooms",1]', 'ra/b': '["",true]', 'rlunch': '["d1",false,512]' }

test('reads and writes format 1', async (t) => {
  t.deepEqual(rowsOf(await RoomIndex.open(journalsAt(await placeWith(format1)))), { 'a/b': ' restored', 'lunch': 'd1' })
  const place = new Place()
  const index = await RoomIndex.open(journalsAt(place))
  await index.save('lunch', { digest: 'd1', isRestored: false, size: 512 })
  await index.save('a/b', { digest: '', isRestored: true })
  await index.close()
  t.deepEqual(held(place.open()), format1)
})

test('removes a room that was leaving at a crash, if it has no data', async (t) => {
  const index = await RoomIndex.open(journalsAt(await placeWith({ ...format1, rlunch: '["",false,null,true]' })))
  t.deepEqual([...index.names()], ['a/b'])
})

test('refuses a newer format, and leaves it unchanged', async (t) => {
  const place = await placeWith({ ...format1, o: '["rooms of createRooms",2]', rlunch: 'anything' })
  const before = place.disk.read('journal')
  t.equal(await rejected(RoomIndex.open(journalsAt(place), { restored: true })), 'ERR_JOURNAL')
  t.deepEqual(place.disk.read('journal'), before)
})

test('syncs once for all rows that wait, and not for an unchanged row', async (t) => {
  const place = new Place()
  const index = await RoomIndex.open(journalsAt(place))
  const before = place.disk.calls.sync
  await Promise.all(Array.from({ length: 100 }, (_, n) => index.save(`room ${n}`, { digest: 'd', isRestored: false })))
  await index.save('room 1', { digest: 'd', isRestored: false })
  t.equal(place.disk.calls.sync - before, 1)
})

test('marks the rooms of a copy as restored for good, also when the disk is full at the first start', async (t) => {
  const place = await placeWith(format1)
  place.disk.plant('journal', place.disk.read('journal') ?? new Uint8Array(), true)
  place.disk.faults.room = place.disk.size
  const first = await RoomIndex.open(journalsAt(place))
  t.deepEqual(
    [rowsOf(first), codeOf(first.trouble)],
    [{ 'a/b': ' restored', 'lunch': ' restored' }, 'ERR_DISK'],
    'it starts, and says so'
  )
  place.disk.crash()
  t.equal(await rejected(RoomIndex.open(journalsAt(place), { restored: true })), 'ERR_DISK', '`restored` must be stored')
  const index = await RoomIndex.open(journalsAt(place))
  place.disk.faults.room = Infinity
  await index.save('new', { digest: 'd2', isRestored: false })
  place.disk.blackout()
  t.deepEqual(rowsOf(await RoomIndex.open(journalsAt(place))), { 'a/b': ' restored', 'lunch': ' restored', 'new': 'd2' })
})

test("holds back a room's writes until its digest is erased on the disk", async (t) => {
  const place = await placeWith(format1)
  const index = await RoomIndex.open(journalsAt(place))
  place.disk.faults.room = place.disk.size
  const journal = await index.openRoom('lunch')
  all(journal)
  t.equal(await rejected(write(journal, [['a', '1']])), 'ERR_DISK')
  place.disk.faults.room = Infinity
  await write(journal, [['a', '1']])
  place.disk.blackout()
  t.equal((await RoomIndex.open(journalsAt(place))).get('lunch')?.digest, '')
})

test('stays small when rooms are loaded, closed, created and dropped without end', async (t) => {
  const place = new Place({ limits: { journalBytesMin: 4_000 } })
  const index = await RoomIndex.open(journalsAt(place))
  const largest = [0, 0]
  for (let round = 0; round < 400; round += 1) {
    const names = Array.from({ length: 20 }, (_, n) => n < 10 ? `kept ${n}` : `gone ${round} ${n}`)
    await Promise.all(names.map((name) => index.save(name, { digest: '', isRestored: false })))
    await Promise.all(names.map((name) => name.startsWith('kept') ? index.closeRoom(name, `d${round}`) : index.remove(name)))
    const half = Number(round >= 200)
    largest[half] = Math.max(largest[half] ?? 0, place.disk.size)
  }
  t.ok(largest.every((bytes) => bytes < 16_000), `at most ${largest.join(' and ')} bytes after 16,000 rows`)
})
