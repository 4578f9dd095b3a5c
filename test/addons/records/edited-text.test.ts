/**
 * Tests that what an edit replaces is neither kept nor sent, and what that costs.
 */
import pull from 'pull-stream'
import test from 'tape'
import { z } from 'zod'
import type { Frame, Store, StoreOptions } from '../../../index.js'
import type { Json } from '../../../lib/base/json.js'
import { records } from '../../../addons/entries/records.js'
import { idDigits } from '../../../addons/records/format.js'
import { Club } from '../private/groups.js'
import { ann, bob, carl, hostOf, meet } from '../signed/hosts.js'
import { Clock } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'
import { warningsIn } from '../../support/warnings.js'
import { cellsOf, holdsText, idOf, titles } from './lists.js'

const postsOf = (store: Store) => records<{ text: string }>(store, 'post/')

function start(isSigned: boolean) {
  const clock = new Clock()
  const open = (person: typeof ann, device: string): Store =>
    isSigned ? hostOf(clock, person, { device }) : storeAt(clock, device)
  const [phone, laptop, pub] = [open(ann, 'phone'), open(ann, 'laptop'), open(bob, 'pub')]
  let strangers = 0
  /** The words that the pub sends to a host that has nothing. */
  function served(): string[] {
    strangers += 1
    const [left, right] = [pub.createStream(), open(carl, `stranger${strangers}`).createStream()]
    let frames = ''
    right.sink(pull(left.source, pull.through((frame: Frame) => void (frames += JSON.stringify(frame)))))
    left.sink(right.source)
    clock.run(2_000)
    left.source(true, () => {})
    return ['secret', 'harmless'].filter((word) => frames.includes(word))
  }
  const sync = (...devices: Store[]): void => devices.forEach((device) => meet(clock, device, pub))
  return { clock, phone, laptop, served, sync }
}

for (const [sort, isSigned] of [['signed', true], ['plain', false]] as const) {
  for (const editor of ['phone', 'laptop'] as const) {
    test(`drops the text that the phone has inserted in a ${sort} store when the ${editor} edits it`, async (t) => {
      const { served, sync, ...devices } = start(isSigned)
      const id = postsOf(devices.phone).insert({ text: 'secret' })
      sync(devices.phone, devices.laptop)
      postsOf(devices[editor]).update(id, { text: 'harmless' })
      sync(devices[editor])
      t.deepEqual(served(), ['harmless'])
    })
  }

  test(`keeps a row of a ${sort} store deleted, and drops its text, when its author edits it meanwhile`, async (t) => {
    const { phone, laptop, served, sync } = start(isSigned)
    const id = records(phone, 'post/').insert({ text: 'first', place: 'secret' })
    sync(phone, laptop)
    postsOf(laptop).delete(id)
    sync(laptop)
    postsOf(phone).update(id, { text: 'second' })
    sync(phone, laptop)
    t.deepEqual([served(), postsOf(phone).value, postsOf(laptop).value], [[], [], []])
  })

  test(`drops both texts of a ${sort} store when two devices edit different fields at the same time`, async (t) => {
    const { phone, laptop, served, sync } = start(isSigned)
    const id = records(phone, 'post/').insert({ text: 'secret', place: 'secret' })
    sync(phone, laptop)
    records(phone, 'post/').update(id, { text: 'harmless' })
    records(laptop, 'post/').update(id, { place: 'harmless' })
    sync(phone, laptop, phone)
    t.deepEqual(served(), ['harmless'])
  })

  test(`keeps the expiry and the position of a row of a ${sort} store when it erases a text`, async (t) => {
    const { clock, phone } = start(isSigned)
    const list = records(phone, isSigned ? `${ann.id}/post/` : 'post/')
    const id = list.insert({ title: 'secret' }, { before: list.insert({ title: 'last' }), expire: clock.date() + 1_000 })
    list.update(id, { title: 'first' })
    t.deepEqual([titles(list), holdsText(phone, 'secret')], ['first last', false])
    clock.run(2_000)
    t.equal(titles(list), 'last')
  })

  for (const editor of ['phone', 'laptop'] as const) {
    test(`drops a text of a ${sort} store when the phone's update set it, and the ${editor} edits it`, async (t) => {
      const { served, sync, ...devices } = start(isSigned)
      const id = postsOf(devices.phone).insert({ text: '' })
      postsOf(devices.phone).update(id, { text: 'secret' })
      sync(devices.phone, devices.laptop)
      t.deepEqual(served(), ['secret'])
      postsOf(devices[editor]).update(id, { text: 'harmless' })
      sync(devices[editor])
      t.deepEqual(served(), ['harmless'])
      postsOf(devices[editor]).delete(id)
      sync(devices[editor])
      t.deepEqual(served(), [])
    })
  }
}

/** One row at one host. `inserted` returns the fields in the row's own register, and `rewrites` how often that was written again. */
function rowAt(row: Record<string, Json>, options: Partial<StoreOptions> = {}) {
  const clock = new Clock()
  const store = storeAt(clock, 'ann', options)
  const list = records(store, 'row/')
  const id = list.insert(row)
  let rewrites = 0
  store.on('change', ({ name }) => void (rewrites += Number(name === `row/${id}`)))
  const inserted = () =>
    Object.fromEntries(Object.entries(store.register(`row/${id}`).value ?? {}).filter(([key]) => key !== '$edited'))
  return { clock, store, list, id, inserted, rewrites: () => rewrites }
}

const edits: Record<string, [before: Json, after: Json | undefined, isRewritten: boolean]> = {
  'ticks a box': [false, true, false],
  'unticks a box in an element': [[{ text: 'a', done: true }], [{ text: 'a', done: false }], false],
  'fills an empty text': ['', 'text', false],
  'removes an empty array': [[], undefined, false],
  'sets an empty object to null': [{}, null, false],
  'counts from zero': [0, 5, false],
  'appends to a text': ['ab', 'abc', false],
  'types in the middle of a text': ['ab', 'axyb', false],
  'adds an element': [['a'], ['a', 'b'], false],
  'removes a character': ['aab', 'ab', true],
  'replaces a character': ['abc', 'axc', true],
  'removes an element': [['a', 'b'], ['a'], true],
  'changes a number': [1, 12, true],
  'removes a field': ['text', undefined, true]
}

for (const [what, [before, after, isRewritten]] of Object.entries(edits)) {
  test(`sends ${isRewritten ? 'the row again' : 'only the field'} when an edit ${what}`, async (t) => {
    const { clock, list, id, inserted, rewrites } = rowAt({ field: before })
    list.update(id, { field: after })
    clock.run(60_000)
    const field = isRewritten ? after : before
    t.deepEqual([inserted(), rewrites()], [field === undefined ? {} : { field }, Number(isRewritten)])
  })
}

test('sends a row once in ten seconds while only its numbers change, and immediately when it loses text', async (t) => {
  const { clock, list, id, inserted, rewrites } = rowAt({ at: { x: 1 }, label: 'secret' })
  for (let x = 2; x <= 9; x += 1) list.update(id, { at: { x } })
  clock.run(60_000)
  t.deepEqual([inserted(), rewrites()], [{ at: { x: 2 }, label: 'secret' }, 1])
  for (const x of [10, 11]) list.update(id, { at: { x } })
  t.deepEqual([inserted(), rewrites()], [{ at: { x: 10 }, label: 'secret' }, 2])
  list.update(id, { label: 'harmless' })
  t.deepEqual(inserted(), { at: { x: 11 }, label: 'harmless' })
})

test('calls a listener once when an update erases a text', async (t) => {
  const { clock, list, id } = rowAt({ title: 'secret' })
  clock.run(10)
  const heard: string[] = []
  list.subscribe(() => heard.push(titles(list)))
  list.update(id, { title: 'harmless' })
  clock.run(60_000)
  t.deepEqual(heard, ['harmless'])
})

const long = 'x'.repeat(2_000)

test('keeps a row whole without its edits, which a peer may get later, when a value has grown', async (t) => {
  const { list, id, inserted } = rowAt({ title: 'secret', steps: ['secret'], box: { label: 'secret' } })
  const row = { title: long, steps: [long], box: { label: long } }
  list.update(id, row)
  t.deepEqual(inserted(), row)
})

test('keeps a row valid without its edits when another user has replaced a value', async (t) => {
  const { clock, store, id, inserted } = rowAt({ column: 'todo' })
  const editor = storeAt(clock, 'bob')
  meet(clock, store, editor)
  records(editor, 'row/').update(id, { column: 'done' })
  meet(clock, store, editor)
  t.deepEqual(inserted(), { column: 'done' })
})

for (const [value, blank] of [[long, ''], [[long], []], [{ label: long }, {}]] as [Json, Json][]) {
  test(`leaves ${JSON.stringify(blank)} in place of a replaced text when the row has no room for the new value`, async (t) => {
    const { clock, list, id, inserted, rewrites } = rowAt({ title: 'secret', body: long }, { limits: { bodyBytesMax: 3_000 } })
    list.update(id, { title: value })
    clock.run(60_000)
    t.deepEqual([inserted(), list.get(id)?.['title'], rewrites()], [{ title: blank, body: long }, value, 1])
  })
}

test('erases a text when the row has no room for one more character', async (t) => {
  const row = { title: 'secret', body: long }
  const { store, list, id } = rowAt(row, { limits: { bodyBytesMax: JSON.stringify(row).length } })
  list.update(id, { title: 'public' })
  t.deepEqual([list.get(id), holdsText(store, 'secret')], [{ id, title: 'public', body: long }, false])
})

for (const [sort, isSigned] of [['signed', true], ['plain', false]] as const) {
  for (const slowMs of [25_000, 3_600_000]) {
    test(`lets an edit in a ${sort} store win when its user saw only the row's copy of the last edit, ${slowMs} ms behind`, (t) => {
      const clock = new Clock()
      const open = (device: string, more: Partial<StoreOptions> = {}): Store => {
        const options = { ...more, limits: { batchBytes: 500 } }
        return isSigned ? hostOf(clock, ann, { ...options, device, stamps: 'any' }) : storeAt(clock, device, options)
      }
      const [phone, slow] = [open('phone'), open('slow', { now: () => clock.date() - slowMs }).on('clock', () => {})]
      const id = postsOf(phone.on('clock', () => {})).insert({ text: 'first' })
      clock.run(60_000)
      postsOf(phone).update(id, { text: 'second' })
      // The row arrives without its edit.
      const name = cellsOf(phone).find((cell) => cell.name.endsWith(id.slice(0, idDigits)))?.name ?? ''
      slow.register(name).write(phone.register(name).value ?? null)
      t.equal(postsOf(slow).get(id)?.text, 'second')
      postsOf(slow).update(id, { text: 'third' })
      meet(clock, slow, phone)
      t.deepEqual([phone, slow].map((store) => postsOf(store).get(id)?.text), ['third', 'third'])
      t.end()
    })
  }
}

for (const stamp of [Number.MAX_SAFE_INTEGER, 8e15, -1, 'soon', null]) {
  test(`keeps a row editable when a peer has given it the stamp ${stamp} for its copies`, async (t) => {
    const clock = new Clock()
    const [hub, editor] = [storeAt(clock, 'hub'), storeAt(clock, 'editor')]
    hub.register(`post/${idOf(1)}`).write({ text: 'first', $edited: stamp })
    meet(clock, hub, editor)
    postsOf(editor).update(idOf(1), { text: 'second' })
    meet(clock, hub, editor)
    t.deepEqual([postsOf(hub).value, editor.peers()[0]?.refusedByPeer ?? {}], [[{ id: idOf(1), text: 'second' }], {}])
    t.equal(JSON.stringify(hub.register(`post/${idOf(1)}.text`).value), '["second"]')
  })
}

test("erases a text at a group's pub when another member edits it, and its author never returns", async (t) => {
  const club = await Club.open()
  const [author, editor, late, pub] = [club.member('author'), club.member('editor'), club.member('late'), club.pub()]
  const id = postsOf(author).insert({ text: 'secret' })
  for (const member of [author, editor]) club.visit(member, pub)
  postsOf(editor).update(id, { text: 'harmless' })
  club.visit(editor, pub)
  const heard: unknown[] = []
  late.on('change', (change) => heard.push(change))
  club.visit(late, pub)
  const authors = cellsOf(pub).map(({ author }) => author.split('~')[0])
  t.deepEqual([postsOf(late).value, JSON.stringify(heard).includes('secret')], [[{ id, text: 'harmless' }], false])
  t.equal(authors.filter((host) => host === 'author').length, 1, 'only its anchor is left')
})

for (const [what, tail] of [['a row', ''], ["a row's field", '.city']]) {
  test(`treats a plain register as any other when its name looks like that of ${what}`, async (t) => {
    const clock = new Clock()
    const [first, second] = [storeAt(clock, 'first'), storeAt(clock, 'second')]
    const name = `address/${idOf(1)}${tail}`
    const steps = [
      () => first.register(name).write('secret'),
      () => second.register(name).write('harmless'),
      () => first.register(name).clear(),
      () => second.register(name).write('secret'),
      () => first.delete({ kind: 'register', name }),
      () => second.register(name).write('again')
    ]
    const seen = steps.map((step) => {
      step()
      meet(clock, first, second)
      return [first, second].map((store) => store.register(name).value)
    })
    t.deepEqual(seen, ['secret', 'harmless', undefined, 'secret', undefined, 'again'].map((value) => [value, value]))
    t.deepEqual([first, second].map((store) => holdsText(store, 'secret') || holdsText(store, 'harmless')), [false, false])
  })
}

test('erases the text that an earlier version has edited out when its author opens the list', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'ann')
  store.register(`row/${idOf(1)}`).write({ title: 'secret' })
  store.register(`row/${idOf(1)}.title`).write(['harmless'])
  const list = records(store, 'row/')
  clock.run(10)
  t.deepEqual([titles(list), holdsText(store, 'secret')], ['harmless', false])
})

const Note = z.object({ text: z.string() }).transform(({ text }) => ({ text, tags: text.match(/#\w+/g) ?? [] }))

for (const isCopy of [false, true]) {
  test(`erases a field that the schema computes from a replaced text${isCopy ? ', after a saved copy' : ''}`, async (t) => {
    const store = storeAt(new Clock(), 'ann')
    const notes = records(store, 'note/', Note)
    const id = notes.insert({ text: 'a #secret' })
    if (isCopy) notes.update(id, { ...notes.get(id), text: 'a #secret #plan' })
    notes.update(id, { text: 'a #walk' })
    t.deepEqual([holdsText(store, 'secret'), records(store, 'note/').get(id)?.['tags']], [false, ['#walk']])
  })
}

test('shows a field again when the schema has only masked it', async (t) => {
  const Card = z.object({ note: z.string().default('none'), isLocked: z.boolean() })
    .transform((card) => ({ ...card, note: card.isLocked ? '***' : card.note }))
  const cards = records(storeAt(new Clock(), 'ann'), 'card/', Card)
  const ids = ['none', 'behind the shelf'].map((note) => cards.insert({ note, isLocked: false }))
  for (const isLocked of [true, false]) for (const id of ids) cards.update(id, { isLocked })
  t.deepEqual(cards.value.map(({ note }) => note), ['none', 'behind the shelf'])
})

test('does not warn when a default row is inserted again after an edit', async (t) => {
  const warnings = warningsIn(t)
  const list = records(storeAt(new Clock(), 'ann'), 'row/')
  list.update(list.insert({ title: 'To do' }, { key: 'todo' }), { title: 'Later' })
  list.insert({ title: 'To do' }, { key: 'todo' })
  t.deepEqual([titles(list), warnings], ['Later', []])
})
