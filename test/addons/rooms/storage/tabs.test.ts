/**
 * Tests the rooms of a page, with and without `takeover`, on a stand-in for the browser's storage.
 */
import { readFileSync } from 'node:fs'
import { setImmediate as turn } from 'node:timers/promises'
import test, { type Test } from 'tape'
import { RoomHold, type Opened } from '../../../../addons/adapters/react-room.js'
import type { Store } from '../../../../lib/host/store/store.js'
import { createRooms as createPub, type Rooms } from '../../../../addons/entries/rooms.js'
import { createRooms, takeover } from '../../../../addons/rooms/page/index.js'
import { takeRooms } from '../../../../addons/rooms/page/start-takeover.js'
import { followGraph, signed } from '../../../../addons/entries/signed.js'
import { beginPage, defineGlobals, PageStorage } from '../../journal/page-storage.js'
import { rejected } from '../../journal/places.js'
import { ann, bob, carl, net, type Person } from '../../signed/hosts.js'
import { eventually } from '../../../support/deadline.js'
import { scratchFolder } from '../../../support/scratch.js'
import { codeOf, thrown } from '../../../support/thrown.js'

/** Returns the storage, and a function that presses a key in the tab. */
function pageOf(t: Test): { storage: PageStorage; use: () => void } {
  const window = new EventTarget()
  defineGlobals(t, { addEventListener: window.addEventListener.bind(window), document: { hidden: false } })
  return { storage: new PageStorage(t), use: () => void window.dispatchEvent(new Event('keydown')) }
}

async function start(hasTakeover = true, journal = 'ann'): Promise<Rooms> {
  await turn()
  return await createRooms({ journal, takeover: hasTakeover ? takeover : undefined }) as Rooms
}

async function otherTab(): Promise<Rooms> {
  return await takeRooms({ journal: 'ann' }, 'anybody') as Rooms
}

async function add(rooms: Rooms, count: number): Promise<number> {
  const store = await rooms.open('lunch')
  if (count > 0) store.counter('soup').increment(count)
  await store.close()
  return store.counter('soup').value
}

const noAddress = (): Promise<string> => new Promise(() => {})

test('has every public member of rooms and of their connection', async (t) => {
  pageOf(t)
  const rooms = await start()
  const report = readFileSync(new URL('../../../api/rooms.api.md', import.meta.url), 'utf8')
  for (const [type, object] of [['AnyRooms', rooms], ['RoomsConnection', rooms.connect(noAddress)]] as const) {
    const [body = ''] = new RegExp(`class ${type}\\b.*?^}`, 'ms').exec(report) ?? []
    const members = [...body.matchAll(/^ {4}(?:readonly |get )?(\w+)[(:<]/gm)].map(([, name = '']) => name)
    t.deepEqual([members.includes('close'), members.filter((name) => !(name in object))], [true, []])
  }
  await rooms.close()
})

test('pauses when another tab takes the rooms, and goes on with its writes when it is used', async (t) => {
  const { use, storage } = pageOf(t)
  const rooms = await start()
  const events: string[] = []
  for (const event of ['reopen', 'close', 'error'] as const) rooms.on(event, () => events.push(event))
  const [store, early] = [await rooms.open('lunch'), rooms.connect(noAddress)]
  const ready = rejected(early.ready())
  store.counter('soup').increment()
  t.equal(await takeRooms({ journal: 'ann' }, 'hidden'), null, 'a visible tab keeps them from a hidden one')
  const other = await otherTab()
  const [adding, late] = [add(rooms, 100), rooms.connect(noAddress)]
  t.deepEqual([await add(other, 10), other.host], [11, rooms.host])
  t.equal(thrown(() => store.counter('soup').increment()), 'ERR_CLOSED')
  t.equal(thrown(() => rooms.createStream({ want: true })), 'ERR_LOCKED')
  t.equal(thrown(() => rooms.connect(noAddress, { want: false })), 'ERR_OPTION')
  t.equal(await rejected(late.ready({ timeoutMs: 1 })), 'ERR_TIMEOUT')
  t.deepEqual([early, late].map(({ status }) => status.value.error?.code), ['ERR_LOCKED', 'ERR_LOCKED'])
  use()
  t.deepEqual([await adding, early.status.value.error, late.status.value.error, events], [111, null, null, ['reopen']])
  await (await otherTab()).close()
  const waiting = rejected(rooms.open('lunch'))
  await rooms.close()
  t.deepEqual([await waiting, await ready, storage.openCount, storage.locks.size], ['ERR_CLOSED', 'ERR_CLOSED', 0, 0])
})

test('reports a write that a theft has kept from the journal, but no heartbeat of presence', async (t) => {
  const { storage } = pageOf(t)
  const rooms = await start()
  const errors: unknown[] = []
  rooms.on('error', (error, name) => errors.push([codeOf(error), name]))
  const [store, quiet] = [await rooms.open('lunch'), await rooms.open('quiet')]
  await quiet.settled({ disk: true })
  for (const steal of storage.locks.values()) steal()
  quiet.register('here~transient').write('Ann', { expire: Date.now() + 60_000 })
  store.counter('soup').increment()
  await eventually(() => errors.length > 0)
  await rooms.close()
  t.deepEqual(errors, [['ERR_LOCKED', 'lunch']])
})

test('leaves the rooms to the last of several starts in one page', async (t) => {
  pageOf(t)
  const all = await Promise.all([start(), start(), start()])
  t.deepEqual(await Promise.all(all.map((rooms) => rejected(add(rooms, 1)))), ['ERR_CLOSED', 'ERR_CLOSED', null])
  await all[2].close()
})

test('names the import when takeover is another value', async (t) => {
  pageOf(t)
  for (const value of [true, false, null, {}]) {
    const problem = await createRooms({ journal: 'ann', takeover: value as never }).then(() => '', String)
    t.match(problem, /the import takeover of 'pull-gossip\/rooms'/)
  }
})

test('refuses takeover in a worker', async (t) => {
  t.equal(await rejected(start()), 'ERR_OPTION')
})

for (const hasTakeover of [false, true]) {
  test(`drops and renames a room in the turn in which its component goes, with takeover ${hasTakeover}`, async (t) => {
    pageOf(t)
    const rooms = await start(hasTakeover)
    const shown: (Opened<Store> | null)[] = []
    const hold = new RoomHold(rooms, 'lunch', (opened) => shown.push(opened))
    await eventually(() => shown.length > 0)
    hold.release()
    hold.keep(rooms, 'lunch')
    t.equal(await rejected(rooms.drop('lunch')), 'ERR_LOCKED', 'not while StrictMode only repeats the effect')
    hold.release()
    await rooms.rename('lunch', 'dinner')
    new RoomHold(rooms, 'dinner', () => {}).release()
    await rooms.drop('dinner')
    t.deepEqual(rooms.names(), [], 'also while the room is opening')
    await rooms.close()
  })
}

for (const when of ['runs', 'is closed']) {
  test(`fetches a closed room again when the browser deletes it while the page ${when}`, async (t) => {
    const { storage } = pageOf(t)
    const [before, first] = [await start(false), await start(false, 'pub')]
    const sync = async (from: Rooms, to: Rooms): Promise<void> => {
      const [up, down] = [from.createStream({ want: true }), to.createStream({ allow: true })]
      up.sink(down.source)
      down.sink(up.source)
      await eventually(() => up.isSynced && up.pending().length === 0)
      up.close()
    }
    await add(before, 5)
    await sync(before, first)
    await Promise.all([before.close(), first.close()])
    if (when !== 'runs') storage.delete('pull-gossip rooms ann/lunch')
    const rooms = (await start(false)).on('error', () => {})
    const ofPub = [...storage.databases].filter(([name]) => name.includes('pub/'))
    if (when === 'runs') storage.clear()
    for (const [name, records] of ofPub) storage.databases.set(name, records)
    const pub = await start(false, 'pub')
    await sync(rooms, pub)
    await pub.close()
    t.equal(await add(rooms, 0), 5)
    await rooms.close()
  })
}

test("opens a signed room empty with new keys only after the site's data was cleared while it was open", async (t) => {
  const { storage } = pageOf(t)
  const visit = async ({ keys }: Person, whileOpen?: () => void): Promise<number> => {
    beginPage(t)
    const options = async () => ({ net, signed: await signed({ keys, follow: followGraph() }) })
    const rooms = await createRooms({ journal: 'ann', options }) as Rooms
    try {
      const store = await rooms.open('lunch')
      const { value } = store.counter('soup').increment()
      await store.settled({ disk: true })
      whileOpen?.()
      return value
    } finally {
      await rooms.close()
    }
  }
  await visit(ann, () => storage.clear())
  t.deepEqual([await visit(bob), await rejected(visit(carl)), await visit(bob)], [1, 'ERR_JOURNAL', 2])
})

test("sends a user's offline write under no other user, and sends it when that user is back, whatever the stream's id", async (t) => {
  pageOf(t)
  const pub = await createPub({ host: 'pub', journal: scratchFolder() })
  t.teardown(() => pub.close())
  const soup = (await pub.open('lunch')).counter('soup')
  const visit = async (peer: { user: string | null; id?: string }, count: number): Promise<unknown> => {
    const rooms = await start(false)
    await add(rooms, count)
    let code: unknown
    const near = rooms.createStream({ want: true, onEnd: (error) => code = error?.code })
    const far = pub.createStream({ allow: true, ...peer, onEnd() {} })
    near.sink(far.source)
    far.sink(near.source)
    await eventually(() => code !== undefined || (near.isSynced && near.pending().length === 0))
    const seen = [code, soup.value]
    await rooms.close()
    return seen
  }
  t.deepEqual(
    [await visit({ user: 'ann' }, 1), await visit({ user: 'bob' }, 10), await visit({ user: 'ann', id: 'session 2' }, 0)],
    [[undefined, 1], ['ERR_JOURNAL', 1], [undefined, 11]]
  )
  t.deepEqual(
    [await visit({ user: null, id: 'session 3' }, 1), await visit({ user: null, id: 'session 4' }, 1)],
    [[undefined, 12], [undefined, 13]]
  )
})
