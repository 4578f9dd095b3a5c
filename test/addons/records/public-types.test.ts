/**
 * Holds the public types of records. `npm run types` compiles this file with the oldest and the newest compiler.
 */
import test from 'tape'
import { z } from 'zod'
import { createStore, type Store } from '../../../index.js'
import {
  records,
  signedRecords,
  type InvalidRow,
  type LiveRows,
  type Records,
  type Row
} from '../../../addons/entries/records.js'
import { createKeys, signed, type Identity } from '../../../addons/entries/signed.js'

const Post = z.object({ text: z.string(), parent: z.string().optional(), likes: z.number().default(0) })
type Post = z.output<typeof Post>

test('types $by as an identity when the list comes from signedRecords', async (t) => {
  const me = await signed({ keys: await createKeys(), follow: [] })
  const store: Store = createStore({ net: 'posts', signed: me })
  const posts = signedRecords(store, 'post/', Post)
  const id = posts.insert({ text: 'Lunch?' })
  posts.update(id, { ...posts.get(id), likes: 1 })
  const lists = [posts, posts.newest(1), posts.where('$by', me.identity), signedRecords(store, `${me.identity}/post/`)]
  const authors: Identity[] = lists.flatMap((list) => list.value.map(({ $by }) => $by))
  const names: (string | undefined)[] = [posts.get(id)?.$by.slice(0), posts.row(id).value?.$by.slice(0)]
  t.deepEqual([...authors, ...names], Array(6).fill(me.identity))
  const plain: LiveRows<Post> = posts
  t.equal(plain, records(store, 'post/', Post), 'it is the list of records')
  // @ts-expect-error The list adds the author.
  t.throws(() => signedRecords<{ text: string }>(store, 'post/').insert({ text: '', $by: me.identity }))
  await store.close()
})

test('throws from signedRecords when the store is not signed', async (t) => {
  const store = createStore({ host: 'ann' })
  t.throws(() => signedRecords(store, 'post/'), /ERR_OPTION.*signed store/)
  await store.close()
})

test('compiles a program that annotates lists and rows with the exported types', async (t) => {
  let store = createStore({ net: 'posts', signed: await signed({ keys: await createKeys(), follow: [] }) })
  await store.close()
  store = createStore({ host: 'ann' })
  const posts: Records<Post, z.input<typeof Post>> = records(store, 'post/', Post)
  const id = posts.insert({ text: 'Lunch?' })
  const save: (id: string, changes: Partial<Post>) => boolean = posts.update.bind(posts)
  const draft: Row<Post> = { id, text: 'Soup?', likes: 0 }
  const withoutAuthor: typeof posts.value[number] = draft
  const invalid: InvalidRow = { id, value: 1, issues: [] }
  save(id, draft)
  // @ts-expect-error The rows of `records` may have no author.
  const author: Identity = withoutAuthor.$by
  const anonymous = posts.where('$by', null)
  t.deepEqual([anonymous.value, withoutAuthor.id, invalid.id, author], [[draft], id, id, undefined])
  await store.close()
})
