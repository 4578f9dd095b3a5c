/**
 * Stores the network of the row `social` in a journal, reads it, and serves it to pages.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type * as Main from '../../index.js'
import type * as Journals from '../../addons/entries/journal.js'
import type * as Nodes from '../../addons/entries/node.js'
import type * as Records from '../../addons/entries/records.js'
import type * as Signed from '../../addons/entries/signed.js'
import { built } from '../built.js'
import { serve } from '../deeds.js'
import { untilImaged } from '../images.js'
import {
  measure,
  measureHashtagFirst,
  measureNewHashtags,
  networkOf,
  people,
  screen,
  threadsOf,
  words,
  type Client,
  type Item,
  type Person,
  type Thread
} from '../social/network.js'
import type { Pub } from '../social/page.js'

type Keys = Awaited<ReturnType<typeof Signed.createKeys>>
type Post = { text: string; at: number; parent?: string; tags?: string[] }

const [folder = ''] = process.argv.slice(2)
const { createStore, link } = await built<typeof Main>('index')
const { openJournal } = await built<typeof Journals>('journal')
const { records } = await built<typeof Records>('records')
const { createKeys, signed } = await built<typeof Signed>('signed')

const [journal, keysFile, net] = [join(folder, 'journal'), join(folder, 'keys.json'), 'social']
/** Acknowledgements come at once, so that 300 authors do not wait for them in turn. */
const limits = { haveMs: 1 }

/** The options of the host that follows everybody, and the keys of those people. */
async function readKeys() {
  const [own, ...keys] = JSON.parse(readFileSync(keysFile, 'utf8')) as [Keys, Keys, ...Keys[]]
  return { keys, options: { signed: await signed({ keys: own, follow: keys.map(({ id }) => id) }), net } }
}

/** Writes a person's items in a store of their own, and sends them to `pub`. Adds the IDs of the posts to `ids`. */
async function publish(pub: Main.Store, own: Keys, person: Person, friends: string[], ids: string[]): Promise<void> {
  let now = person.items[0]?.at ?? 0
  const store = createStore({ signed: await signed({ keys: own, follow: [] }), net, limits, now: () => now })
  const posts = records<Post>(store, 'post/')
  store.register(`${own.id}/name`).write(person.name)
  for (const friend of friends) store.set(`${own.id}/friends`).add(friend)
  for (const item of person.items) {
    now = item.at
    if (item.type === 'post') ids.push(posts.insert({ text: item.text, at: now, tags: [item.tag] }))
    else if (item.type === 'reply') posts.insert({ text: item.text, at: now, parent: ids[item.target] ?? '' })
    else store.register(`likes/${ids[item.target] ?? ''}`).write(true)
  }
  const cut = link(store, pub)
  await store.settled()
  cut()
  await store.close()
}

async function postSchema() {
  const { z } = await import('zod')
  return z.object({ text: z.string(), at: z.number(), parent: z.string().optional(), tags: z.array(z.string()).optional() })
}

async function clientOf(hasSchema = false): Promise<Client> {
  const schema = hasSchema ? await postSchema() : undefined
  const { options } = await readKeys()
  let store: Main.Store
  // Holds the views, as an app does. Their indexes would be collected otherwise.
  const views: unknown[] = []
  const rowsOf = async (view: { ready(): Promise<readonly unknown[]> }): Promise<number> => {
    views.push(view)
    return (await view.ready()).length
  }
  const posts = () => records(store, 'post/', schema)
  return {
    async start() {
      store = createStore({ ...options, journal: await openJournal(journal) })
      return rowsOf(posts().newest(screen))
    },
    thread: (id) => rowsOf(posts().where('parent', id)),
    hashtag: (tag) => rowsOf(posts().where('tags', tag).newest(screen))
  }
}

const deeds = {
  async fill(count: number): Promise<Thread[]> {
    writeFileSync(keysFile, JSON.stringify(await Promise.all(Array.from({ length: people + 1 }, () => createKeys()))))
    const { keys, options } = await readKeys()
    const pub = createStore({ ...options, limits, journal: await openJournal(journal) })
    const ids: string[] = []
    const authors = [...keys]
    for (const person of networkOf(count)) {
      const friends = person.friends.map((friend) => keys[friend]?.id ?? '')
      await publish(pub, authors.shift() as Keys, person, friends, ids)
    }
    await pub.close()
    return threadsOf(count, ids)
  },

  /** Runs the host as `measure` does, until it has an image of its whole journal. */
  async image(): Promise<void> {
    const { options } = await readKeys()
    rmSync(join(journal, 'journal.image'), { force: true })
    const store = createStore({ ...options, journal: await openJournal(journal) })
    await records(store, 'post/').newest(screen).ready()
    await untilImaged(journal)
    await store.close()
  },

  /** Receives more posts from one person. The parent then kills this process, so they stay a tail after the image. */
  async addTail(count: number): Promise<void> {
    const { keys, options } = await readKeys()
    const pub = createStore({ ...options, journal: await openJournal(journal) })
    const items = Array.from({ length: count }, (_, i): Item => ({ type: 'post', at: Date.now() + i, text: words, tag: 'tail' }))
    await publish(pub, keys[0], { name: 'Person 0', friends: [], items }, [], [])
    await pub.settled({ disk: true })
  },

  async measure(threads: Thread[], hasSchema = false): Promise<Record<string, number>> {
    return measure(await clientOf(hasSchema), threads)
  },

  async measureHashtagFirst(): Promise<Record<string, number>> {
    return measureHashtagFirst(await clientOf())
  },

  async measureNewHashtags(run: number): Promise<Record<string, number>> {
    return measureNewHashtags(await clientOf(), run)
  },

  async listen(): Promise<Pub> {
    const { createNode } = await built<typeof Nodes>('node')
    const { keys, options } = await readKeys()
    const node = createNode({ ...options, journal, listen: 'ws://127.0.0.1:0' })
    await node.ready()
    const { cells } = node.store.statistics()
    return { url: node.info() ?? '', net, cells, keys: keys[0] }
  }
}

export type Deeds = typeof deeds

serve(deeds)
