/**
 * Opens the rows and presence of each release that has records with today's package, and shares
 * lists between the two versions.
 */
import test, { type Test } from 'tape'
import type * as Main from '../../index.js'
import type * as Journal from '../../lib/entries/journal.js'
import type * as Records from '../../lib/entries/records.js'
import type * as Signed from '../../lib/entries/signed.js'
import { eventually } from '../support/deadline.js'
import { forEachRelease, isAtLeast, openToday, type Project } from '../support/released.js'
import { scratchFolder } from '../support/scratch.js'

type Package = typeof Main & typeof Journal & typeof Records & typeof Signed
/** A device with `keys` has a signed store. `folder` outlives the device's starts. */
type Device = { name: string; folder: string; keys: Awaited<ReturnType<Package['createKeys']>> | null }

const today = openToday()

async function load(project: Project): Promise<Package> {
  const entries = await Promise.all(['.', './journal', './records', './signed'].map((entry) => project.load<object>(entry)))
  return Object.assign({}, ...entries) as Package
}

async function start(t: Test, from: Package, { name, folder, keys }: Device) {
  const journal = await from.openJournal(folder)
  const writer = keys === null ? { host: name } : { signed: await from.signed({ keys, device: name, follow: [] }) }
  const store = from.createStore({ ...writer, journal, net: 'todos' })
  t.teardown(() => store.close())
  const list = from.records(store, `${keys === null ? '' : `${keys.id}/`}todo/`)
  return { store, list, online: from.presence(store, 'here/') }
}

/** Leaves a row of each stored form: plain, placed, edited, moved, keyed, expiring and deleted. */
function fill(list: Awaited<ReturnType<typeof start>>['list']): void {
  const first = list.insert({ title: 'first ä', note: 'removed later' })
  const moved = list.insert({ title: 'moved', steps: [{ id: 1, done: false }] })
  list.insert({ title: 'placed' }, { before: first })
  list.insert({ title: 'expiring' }, { expire: Date.parse('2100-01-01') })
  list.update(first, { note: undefined, 'a.b/c': null })
  list.update(moved, { steps: [{ id: 1, done: true }] })
  list.move(moved, { before: first })
  insertDefaults(list)
  list.delete(list.insert({ title: 'deleted' }, { key: 'deleted' }))
}

function insertDefaults(list: Awaited<ReturnType<typeof start>>['list']): void {
  for (const key of ['kept', 'deleted']) list.insert({ title: key }, { key })
}

forEachRelease('stored records', (project, version) => {
  if (!isAtLeast(version, '0.7.0')) return

  for (const sort of ['plain', 'signed']) {
    test(`opens the rows that a ${sort} store of ${version} has kept, and shares them with that version`, async (t) => {
      const old = await load(project)
      const now = await load(today)
      const keys = sort === 'signed' ? await old.createKeys() : null
      const phone = { name: 'phone', folder: scratchFolder(), keys }

      const before = await start(t, old, phone)
      fill(before.list)
      const rows = before.list.value
      await before.store.close()

      const upgraded = await start(t, now, phone)
      insertDefaults(upgraded.list)
      t.equal(rows.length, 5)
      t.deepEqual(upgraded.list.value, rows, 'the rows are the same, and no default row is doubled')

      const laptop = await start(t, old, { name: 'laptop', folder: scratchFolder(), keys })
      const up = laptop.store.createStream()
      const down = upgraded.store.createStream()
      up.sink(down.source)
      down.sink(up.source)
      for (const [writer, reader] of [[upgraded, laptop], [laptop, upgraded]] as const) {
        const [first, second] = writer.list.value
        writer.list.update(first?.id ?? '', { title: `edited by ${writer.store.host}` })
        writer.list.move(second?.id ?? '', { before: null })
        writer.list.insert({ title: 'new' })
        await writer.store.settled()
        t.deepEqual(reader.list.value, writer.list.value, 'the other version shows the same rows')
        writer.online.here({ name: writer.store.host })
      }
      await eventually(() => laptop.online.value.length === 2 && upgraded.online.value.length === 2)
      t.deepEqual(upgraded.online.value, laptop.online.value, 'both versions list both devices')
    })
  }
})
