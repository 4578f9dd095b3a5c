/**
 * Samples of the names and values in which records and presence are stored.
 */
import { join } from 'node:path'
import { z } from 'zod'
import * as main from '../../../index.js'
import * as files from '../../../addons/entries/journal.js'
import * as lists from '../../../addons/entries/records.js'
import * as signing from '../../../addons/entries/signed.js'
import { eventually } from '../../support/deadline.js'
import { load, type Sample } from './sample.js'

export type Package = typeof main & typeof files & typeof lists & typeof signing
type Keys = Awaited<ReturnType<Package['createKeys']>>
/** A device with `keys` has a signed store. */
type Device = { name: string; folder: string; keys: Keys | null }
type List = Awaited<ReturnType<typeof start>>['list']

export const today: Package = { ...main, ...files, ...lists, ...signing }
export const entries = ['.', './journal', './records', './signed']

export async function start(from: Package, { name, folder, keys }: Device) {
  const journal = await from.openJournal(folder)
  const writer = keys === null ? { host: name } : { signed: await from.signed({ keys, device: name, follow: [] }) }
  const store = from.createStore({ ...writer, journal, net: 'todos' })
  const list = from.records(store, `${keys === null ? '' : `${keys.id}/`}todo/`)
  return { store, list, online: from.presence(store, 'here/') }
}

/** Leaves a row of each stored form: plain, placed, edited, moved, keyed, expiring and deleted. */
export function fill(list: List): void {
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

function insertDefaults(list: List): void {
  for (const key of ['kept', 'deleted']) list.insert({ title: key }, { key })
}

type Shown = { sort: string; keys: Keys | null; rows: unknown; online: unknown }

/** For a plain and a signed store: the journals of a phone, and of a laptop that stopped while the phone was present. */
export const records: Sample<Shown[]> = {
  name: 'records',
  since: '0.7.0',
  async write(project, folder) {
    const old = await load<Package>(project, ...entries)
    const shown: Shown[] = []
    for (const [sort, keys] of [['plain', null], ['signed', await old.createKeys()]] as const) {
      const { store, list, online } = await start(old, { name: 'phone', folder: join(folder, sort), keys })
      fill(list)
      online.here({ name: 'Ann' })
      const laptop = await start(old, { name: 'laptop', folder: join(folder, `${sort}-laptop`), keys })
      old.link(store, laptop.store)
      await store.settled()
      await eventually(() => laptop.online.value.length === 1)
      shown.push({ sort, keys, rows: list.value, online: laptop.online.value })
      await laptop.store.close()
      await store.close()
    }
    return shown
  },
  async check(t, folder, shown, { isYearsLater }) {
    for (const { sort, keys, rows, online } of shown) {
      const phone = await start(today, { name: 'phone', folder: join(folder, sort), keys })
      const laptop = await start(today, { name: 'laptop', folder: join(folder, `${sort}-laptop`), keys })
      insertDefaults(phone.list)
      t.deepEqual([phone.list.value.length, phone.list.value], [5, rows], `${sort}: the same rows, and no default row twice`)
      t.deepEqual(laptop.list.value, rows, `${sort}: the rows that a peer has received`)
      t.deepEqual([laptop.online.value.length, laptop.online.value], isYearsLater ? [0, []] : [1, online], `${sort}: who is here`)
      await Promise.all([phone.store.close(), laptop.store.close()])
    }
  }
}

async function openIssues(from: Package, keys: Keys, follow: Keys['id'][], folder?: string) {
  const journal = folder === undefined ? undefined : await from.openJournal(folder)
  const store = from.createStore({ net: 'issues', signed: await from.signed({ keys, follow }), journal })
  const Issue = from.withEditors(z.object({ assignee: z.string(), open: z.boolean() }), { open: 'assignee' })
  return { store, issues: from.signedRecords(store, 'issue/', Issue) }
}

/** The journal of an author, whose row an editor has changed. */
export const editors: Sample<{ keys: Keys; editor: Keys['id'] }> = {
  name: 'editors',
  since: '0.20.0',
  async write(project, folder) {
    const old = await load<Package>(project, ...entries)
    const [keys, editorKeys] = [await old.createKeys(), await old.createKeys()]
    const [author, editor] = [await openIssues(old, keys, [editorKeys.id], folder), await openIssues(old, editorKeys, [keys.id])]
    old.link(author.store, editor.store)
    const id = author.issues.insert({ assignee: editorKeys.id, open: true })
    await author.store.settled()
    editor.issues.update(id, { open: false })
    await editor.store.settled()
    await Promise.all([author.store.close(), editor.store.close()])
    return { keys, editor: editorKeys.id }
  },
  async check(t, folder, { keys, editor }) {
    const { store, issues } = await openIssues(today, keys, [editor], folder)
    t.deepEqual(issues.value.map(({ open, $editedBy }) => [open, $editedBy.open]), [[false, editor]])
    await store.close()
  }
}
