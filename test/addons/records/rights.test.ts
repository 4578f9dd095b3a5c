/**
 * Tests what a page can do to rows when its server restricts its rights.
 */
import test from 'tape'
import { link, type Json, type Rights, type Until } from '../../../index.js'
import { records } from '../../../addons/entries/records.js'
import { meet } from '../signed/hosts.js'
import { Clock, doneIn } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'
import { day, holdsText, titles } from './lists.js'

function start(rights: Rights, newestFirst = false) {
  const clock = new Clock()
  const refused: string[] = []
  const server = storeAt(clock, 'server', { authorize: () => rights, newestFirst }).on(
    'refused',
    ({ code }) => refused.push(code)
  )
  const page = storeAt(clock, 'page').on('refused', () => {})
  const sync = (): void => void meet(clock, page, server)
  return { clock, server, page, refused, sync, ours: records(server, 'topic/'), theirs: records(page, 'topic/') }
}

const noDeletion: Rights = { server: false, relay: false, expire: true, delete: false }

test('keeps a row with its edits and its nested list when a page deletes it without the right', async (t) => {
  const { server, refused, sync, ours, theirs } = start(noDeletion)
  const id = ours.insert({ title: '' })
  ours.update(id, { title: 'General' })
  const notes = records(server, `topic/${id}/note/`)
  notes.insert({ title: 'note' })
  sync()
  theirs.delete(id)
  sync()
  t.deepEqual([titles(ours), titles(notes), new Set(refused)], ['General', 'note', new Set(['right'])])
})

test('lets a page that may not delete edit, move and extend rows, and erase its own text', async (t) => {
  const { clock, server, refused, sync, ours, theirs } = start(noDeletion)
  const first = ours.insert({ title: '', note: 'removed' }, { expire: clock.date() + day })
  const gone = ours.insert({ title: 'gone' })
  ours.update(first, { title: 'General' })
  const own = theirs.insert({ title: 'secret' })
  sync()
  ours.delete(gone)
  theirs.update(gone, { title: 'secret too' })
  theirs.update(first, { title: 'Lobby', note: undefined })
  theirs.extend(first, clock.date() + 2 * day)
  theirs.update(own, { title: 'Mine' })
  theirs.move(own, { before: first })
  sync()
  t.deepEqual([titles(ours), holdsText(server, 'secret'), refused], ['Mine Lobby', false, []])
})

test('lets a page that may write only one field edit it when the row was inserted with that field empty', async (t) => {
  const { server, refused, sync, ours, theirs } = start({ write: ({ name }) => name.endsWith('.title') })
  const id = ours.insert({ title: '' })
  ours.update(id, { title: 'secret' })
  sync()
  theirs.update(id, { title: 'harmless' })
  sync()
  t.deepEqual([titles(ours), holdsText(server, 'secret'), refused], ['harmless', false, []])
})

test('lets a page that may write only one field replace its inserted value', async (t) => {
  const { server, refused, sync, ours, theirs } = start({ write: ({ name }) => name.endsWith('.title') })
  const id = ours.insert({ title: 'secret', note: 'stays' })
  sync()
  theirs.update(id, { title: 'harmless' })
  sync()
  t.deepEqual([ours.value, holdsText(server, 'secret'), refused], [[{ id, title: 'harmless', note: 'stays' }], false, []])
})

const noStatus: Rights = { write: ({ name }) => !name.endsWith('.status') }

test('stores no part of an update when the page may not write one of its fields', async (t) => {
  for (const status of ['pending', '', false, undefined]) {
    for (const changes of [{ status: 'approved' }, { title: 'approved too', status: 'approved' }]) {
      const { server, refused, sync, ours, theirs } = start(noStatus)
      const id = ours.insert({ title: 'Taxi', note: 'first', ...status === undefined ? {} : { status } })
      sync()
      theirs.update(id, changes)
      sync()
      theirs.update(id, { note: 'second' })
      sync()
      const row = ours.get(id)
      t.deepEqual([row?.['title'], row?.['status'], row?.['note']], ['Taxi', status, 'second'], 'a later update is accepted')
      t.deepEqual([holdsText(server, 'approved'), new Set(refused)], [false, new Set(['right'])])
    }
  }
})

test('stores no copy of a refused edit when the field had been edited before', async (t) => {
  const { server, sync, ours, theirs } = start(noStatus)
  const id = ours.insert({ status: 'new' })
  ours.update(id, { status: 'pending' })
  sync()
  theirs.update(id, { status: 'approved' })
  sync()
  t.deepEqual([ours.get(id)?.['status'], holdsText(server, 'approved')], ['pending', false])
})

test('stores no part of a refused update when it falls on the end of a frame', async (t) => {
  const { sync, ours, theirs } = start(noStatus)
  const ids = Array.from({ length: 40 }, () => ours.insert({ title: '', status: '' }))
  sync()
  for (const id of ids) theirs.update(id, { title: 'x'.repeat(10_000), status: 'approved' })
  sync()
  t.deepEqual(ours.value, ids.map((id) => ({ id, title: '', status: '' })))
})

test('stores no part of a refused update when the server asks for the newest changes first', async (t) => {
  const { sync, ours, theirs } = start(noStatus, true)
  const ids = Array.from({ length: 60 }, () => ours.insert({ title: '', status: '', note: '' }))
  sync()
  for (const id of ids) theirs.update(id, { title: 'Taxi', status: 'approved', note: 'paid' })
  sync()
  t.deepEqual(ours.value.filter(({ title, note }) => title !== '' || note !== ''), [])
})

test('accepts an update whole when one of its fields ends the right to the others', async (t) => {
  const ownerOf = (name: string): unknown => ours.get(name.slice('topic/'.length, 'topic/'.length + 30))?.['owner']
  const { refused, sync, ours, theirs } = start({ write: ({ name }) => ownerOf(name) === 'ann' })
  const id = ours.insert({ owner: 'ann', title: 'first' })
  sync()
  theirs.update(id, { owner: 'bob', title: 'second' })
  sync()
  t.deepEqual([ours.value, refused], [[{ id, owner: 'bob', title: 'second' }], []])
})

test('refuses a page that writes the register of a row to change what it may not edit', async (t) => {
  const onlyTitle: Rights = { expire: true, write: ({ name }) => name.endsWith('.title') }
  const row = { title: 'Taxi', status: 'pending' }
  const attempts: [Rights, Json, Until?][] = [
    [noStatus, { ...row, status: 'approved' }],
    [noStatus, { title: 'Taxi' }],
    [noStatus, 'no row'],
    [{ write: ({ name }) => !name.endsWith('.') }, { ...row, $at: '1' }],
    [onlyTitle, { ...row, status: 'approved' }],
    [onlyTitle, row, 'never'],
    [{ write: () => false }, { ...row, $edited: 1 }]
  ]
  for (const [rights, value, expire] of attempts) {
    const { clock, page, server, refused, sync, ours } = start(rights)
    const name = `topic/${ours.insert(row, { expire: clock.date() + day })}`
    sync()
    page.register(name).write(value, { expire })
    sync()
    t.deepEqual([server.register(name).value, new Set(refused)], [row, new Set(['right'])], JSON.stringify(value))
  }
})

test('accepts the update of a page when it crosses an edit of a field that the page may not write', async (t) => {
  const onlyTitle: Rights = { write: ({ name }) => name.endsWith('.title') }
  for (const rights of [noStatus, onlyTitle]) {
    for (const [before, after] of [['pending', 'approved'], [1, 2]] as const) {
      const { clock, page, server, refused, sync, ours, theirs } = start(rights)
      const id = ours.insert({ title: 'secret', status: before })
      sync()
      ours.update(id, { status: after })
      theirs.update(id, { title: 'harmless' })
      link(page, server)
      t.ok(await doneIn(clock, 5_000, page.settled()), 'settled')
      const rows = [{ id, title: 'harmless', status: after }]
      t.deepEqual([ours.value, theirs.value, holdsText(server, 'secret')], [rows, rows, false])
      if (rights === noStatus) t.deepEqual(refused, [])
    }
  }
})

test("erases a row's edits when it is deleted after a page's deletion was refused", async (t) => {
  const { server, sync, ours, theirs } = start(noDeletion)
  const id = ours.insert({ title: 'Call Bob' })
  ours.update(id, { title: 'Call Bob at his secret number' })
  sync()
  theirs.delete(id)
  sync()
  t.deepEqual([ours.delete(id), holdsText(server, 'secret')], [true, false])
})

test('lets a page that may write only one field edit a stored row when the server has removed that field and set it again', async (t) => {
  const { server, refused, sync, ours, theirs } = start({ write: ({ name }) => name.endsWith('.title') })
  const id = ours.insert({ title: 'secret' })
  for (const title of [undefined, 'secret']) ours.update(id, { title })
  sync()
  theirs.update(id, { title: 'harmless' })
  sync()
  t.deepEqual([titles(ours), holdsText(server, 'secret'), refused], ['harmless', false, []])
})

test("erases a page's text, and has the page write nothing, when the server edits a row that the page may no longer write", async (t) => {
  let isLocked = false
  const { page, server, refused, sync, ours, theirs } = start({ write: () => !isLocked })
  const id = theirs.insert({ title: 'secret' })
  sync()
  isLocked = true
  ours.update(id, { title: 'harmless' })
  sync()
  t.deepEqual([titles(theirs), holdsText(server, 'secret'), holdsText(page, 'secret'), refused], ['harmless', false, false, []])
})
