/**
 * Holds that a list of records has the same rows whether it takes its sort keys from an image or scans for them.
 */
import test from 'tape'
import { createStore, type Store } from '../../../../index.js'
import { records } from '../../../../addons/entries/records.js'
import { signed } from '../../../../addons/entries/signed.js'
import { ann, bob, link, type Person } from '../../signed/hosts.js'
import { slow } from '../../../support/slow.js'
import { Machine } from './machine.js'

const dayMs = 86_400_000

const postsOf = (store: Store, prefix: `${string}/` = 'post/') => records<{ text: string }>(store, prefix)
const textsOf = (store: Store, prefix?: `${string}/`): string => postsOf(store, prefix).value.map(({ text }) => text).join('')

/** A window with a subscriber does not wait for the scan. */
function newestSoFar(store: Store, count: number): readonly { text: string }[] {
  const window = postsOf(store).newest(count)
  window.subscribe(() => {})
  return window.valueSoFar
}

function start(machine: Machine): Store {
  return createStore({ host: 'alpha', ...machine.open() })
}

async function startSigned(machine: Machine, ...follow: Person[]): Promise<Store> {
  const me = await signed({ keys: ann.keys, device: 'one', follow: follow.map(({ id }) => id) })
  return createStore({ net: 'lists', signed: me, ...machine.open() })
}

test('a long list is complete in the turn of a start, if the app had it open when the image was written', async (t) => {
  const machine = new Machine()
  const posts = postsOf(start(machine))
  for (let i = 0; i < 2_500; i += 1) posts.insert({ text: `${i} ` }, { key: `${i}`, time: i })
  await machine.writeImage()
  machine.kill()
  const windowAt = (store: Store): string => newestSoFar(store, 2).map(({ text }) => text).join('')
  t.equal(windowAt(start(machine)), '2499 2498 ')
  t.equal(windowAt(createStore({ host: 'alpha', ...machine.open({ isOn: false }) })), '', 'a plain start is still scanning')
})

test('a list that is first opened after over 100,000 changes is scanned in slices', slow, async (t) => {
  const machine = new Machine()
  const posts = postsOf(start(machine))
  for (let i = 0; i < 2_500; i += 1) posts.insert({ text: 'a' })
  await machine.writeImage()
  machine.kill()
  for (const [changes, rowsAtOnce] of [[100_000, 1], [100_001, 0]] as const) {
    const store = start(machine)
    for (let i = 0; i < changes; i += 1) store.counter('hot').increment()
    t.deepEqual([newestSoFar(store, 1).length, postsOf(store).value.length], [rowsAtOnce, 2_500])
  }
})

test('a list shows the inserts, moves and deletions that came after its image', async (t) => {
  const machine = new Machine()
  const posts = postsOf(start(machine))
  const [a = '', b = '', c = ''] = [...'abcd'].map((text) => posts.insert({ text }))
  await machine.writeImage()
  posts.move(c, { before: a })
  posts.delete(b)
  posts.insert({ text: 'e' })
  await machine.run()
  machine.kill()
  t.deepEqual([textsOf(start(machine)), machine.isImaged], ['cade', true])
})

test('a list has the rows that were written before it was opened, also if a list inside it was opened first', async (t) => {
  const machine = new Machine()
  const store = start(machine)
  postsOf(store).insert({ text: 'a' })
  postsOf(store, 'post/reply/').insert({ text: 'b' })
  await machine.writeImage()
  machine.kill()
  const restarted = start(machine)
  postsOf(restarted, 'post/reply/').insert({ text: 'c' })
  t.deepEqual([textsOf(restarted), textsOf(restarted, 'post/reply/'), machine.isImaged], ['a', 'bc', true])
})

test('a timeline lacks the rows of an identity that the host no longer follows', async (t) => {
  const machine = new Machine()
  const { clock } = machine
  const store = await startSigned(machine, bob)
  const bobs = createStore({ net: 'lists', signed: await signed({ keys: bob.keys, follow: [] }), time: clock, now: clock.date })
  link(store, bobs)
  postsOf(store).insert({ text: 'a' })
  await machine.run(1_000, 4)
  postsOf(bobs).insert({ text: 'b' })
  await machine.run(1_000, 4)
  await machine.writeImage()
  machine.kill()
  t.equal(textsOf(await startSigned(machine, bob)), 'ab')
  const posts = postsOf(await startSigned(machine))
  t.deepEqual([posts.newest(1).value[0]?.text, posts['source'].list.keys.size, machine.isImaged], ['a', 1, true])
})

test('a timeline puts a row first when the clock was set back by more than a day', async (t) => {
  const machine = new Machine()
  const posts = postsOf(await startSigned(machine))
  posts.insert({ text: 'a' })
  await machine.run(3 * dayMs)
  posts.insert({ text: 'b' })
  await machine.writeImage()
  machine.kill(-2 * dayMs)
  t.deepEqual([textsOf(await startSigned(machine)), machine.isImaged], ['ba', true])
})
