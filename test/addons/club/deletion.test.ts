/**
 * Tests what a page deletes along with a row, and with an account.
 */
import { setImmediate as turn } from 'node:timers/promises'
import test, { type Test } from 'tape'
import { deleteOwnValues } from '../../../addons/club/page/own-values.js'
import { deletePhotosWithRows } from '../../../addons/club/page/row-photos.js'
import { PhotoRows, type Photo } from '../../../addons/club/shared/photo-rows.js'
import { records } from '../../../addons/entries/records.js'
import { createKeys, signed, type SsbKeys } from '../../../addons/entries/signed.js'
import { createStore, link } from '../../../index.js'

async function deviceOf(t: Test, keys: SsbKeys, device = 'phone') {
  const me = await signed({ keys, follow: 'all', device })
  const store = createStore({ net: 'club', signed: me })
  t.teardown(() => store.close())
  const rows = new PhotoRows(store, me)
  const photoOf = (digit: string): Photo => {
    const photo = { id: digit.repeat(32), hash: 'f'.repeat(64), size: 100 }
    rows.add(photo)
    return photo
  }
  /** Resolves with the digit of each photo that is not deleted. */
  const kept = (): Promise<string> => turn().then(() => rows.own().map(({ id }) => id[0]).join(''))
  return { me, store, rows, photoOf, kept, posts: records(store, 'posts/') }
}

test('deletes a photo when its last row is deleted or loses it', async (t) => {
  const keys = await createKeys()
  const { store, rows, photoOf, kept, posts } = await deviceOf(t, keys)
  const earlier = posts.insert({ photos: [photoOf('1'), photoOf('2')] })
  deletePhotosWithRows(store, keys.id, rows)
  const shared = photoOf('3')
  const [first, second] = [posts.insert({ photo: shared }), posts.insert({ photo: shared })]
  const edited = posts.insert({ text: 'Boots', photo: photoOf('4') })
  photoOf('5')

  posts.delete(earlier)
  posts.delete(first)
  posts.update(edited, { text: 'Old boots' })
  t.equal(await kept(), '345', 'a photo stays while a row has it, or before any has it')
  posts.delete(second)
  const moved = posts.insert({ photo: shared })
  t.equal(await kept(), '345', 'it can pass to another row in one turn')
  posts.update(edited, { photo: photoOf('6') })
  t.equal(await kept(), '356')
  for (const id of [edited, moved]) posts.delete(id)
  t.equal(await kept(), '5', 'also the photo of an edit')
})

test("deletes no photo for another device's change", async (t) => {
  const keys = await createKeys()
  const [phone, laptop] = [await deviceOf(t, keys), await deviceOf(t, keys, 'laptop')]
  deletePhotosWithRows(laptop.store, keys.id, laptop.rows)
  link(phone.store, laptop.store)
  const id = phone.posts.insert({ photo: phone.photoOf('1') })
  await phone.store.settled({ peers: 1 })
  phone.posts.delete(id)
  await phone.store.settled({ peers: 1 })
  t.deepEqual([laptop.posts.value, await laptop.kept()], [[], '1'])
})

test("deletes a person's part of all shared names with the account, and nobody else's", async (t) => {
  const [annKeys, bobKeys] = [await createKeys(), await createKeys()]
  const [ann, bob] = [await deviceOf(t, annKeys), await deviceOf(t, bobKeys)]
  link(ann.store, bob.store)
  for (const [name, { store, posts }] of Object.entries({ ann, bob })) {
    posts.insert({ text: name })
    store.register('likes/1').write(true)
    store.set('guests').add(name)
    store.counter('views').increment()
    store.counter('today', { expire: Date.now() + 60_000 }).increment()
    await store.settled({ peers: 1 })
  }
  ann.rows.deleteAccount()
  await deleteOwnValues(ann.store, annKeys.id)
  await ann.store.settled({ peers: 1 })
  const { me, store, posts, rows } = bob
  t.deepEqual([...me.by(store.register('likes/1')).value.keys()], [bobKeys.id])
  t.deepEqual([store.set('guests').values(), store.counter('views').value, posts.value.length], [['bob'], 1, 1])
  t.ok(rows.isAccountDeleted(annKeys.id))
})
