/**
 * Tests what a page can do to rows when its server restricts its rights.
 */
import test from 'tape'
import type { Rights } from '../../../index.js'
import { records } from '../../../addons/entries/records.js'
import { meet } from '../signed/hosts.js'
import { Clock } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'
import { warningsIn } from '../../support/warnings.js'
import { day, holdsText, titles } from './lists.js'

function start(rights: Rights) {
  const clock = new Clock()
  const refused: string[] = []
  const server = storeAt(clock, 'server', { authorize: () => rights }).on('refused', ({ code }) => refused.push(code))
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

test('says what to change when a page that may write only one field replaces its inserted value', async (t) => {
  const warnings = warningsIn(t)
  const { refused, sync, ours, theirs } = start({ write: ({ name }) => name.endsWith('.title') })
  const id = ours.insert({ title: 'first' })
  sync()
  theirs.update(id, { title: 'second' })
  sync()
  sync()
  t.deepEqual([titles(ours), new Set(refused), warnings.length], ['second', new Set(['right']), 1])
  t.match(warnings.join(), /insert those fields empty/)
})

test('gives no advice about fields when a page may write nothing of a row', async (t) => {
  const warnings = warningsIn(t)
  const { sync, ours, theirs } = start({ write: false })
  const id = ours.insert({ title: 'first' })
  sync()
  theirs.update(id, { title: 'second' })
  sync()
  t.deepEqual([titles(ours), warnings], ['first', []])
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
