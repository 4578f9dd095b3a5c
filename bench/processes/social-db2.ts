/**
 * Stores the network of the row `social` in ssb-db2, and reads it.
 */
import { randomBytes } from 'node:crypto'
import { createRequire } from 'node:module'
import { promisify } from 'node:util'
import { serve } from '../deeds.js'
import {
  measure,
  measureHashtagFirst,
  measureNewHashtags,
  networkOf,
  people,
  screen,
  threadsOf,
  type Client,
  type Item,
  type Thread
} from '../social/network.js'

type Keys = { id: string }
type Message = { keys: Keys; content: object; previous?: { key: string; value: { sequence: number } } | null }
type Done<Result> = (error: Error | null, result: Result) => void
type Peer = {
  db: {
    installFeedFormat(format: object): void
    create(message: Message & { feedFormat: string }, done: Done<{ key: string }>): void
    query<Result>(...operators: unknown[]): Promise<Result>
  }
  close(isForced: boolean, done: Done<void>): void
}
type Stack = { (config: object): Peer; use(plugin: unknown): Stack }
type Operator = 'where' | 'type' | 'hasRoot' | 'channel' | 'descending' | 'paginate' | 'toPromise'

const require = createRequire(import.meta.url)
const { where, type, hasRoot, channel, descending, paginate, toPromise } = require('ssb-db2/operators') as Record<
  Operator,
  (argument?: unknown) => unknown
>
const { generate } = require('ssb-keys') as { generate: () => Keys }
const caps = { shs: Buffer.alloc(32, 'bench').toString('base64') }
const stack = (require('secret-stack') as (config: object) => Stack)({ caps }).use(require('ssb-db2'))

/** Classic messages with random signatures. No read checks them, and real ones would take minutes. */
const unsigned = {
  ...require('ssb-classic/format') as object,
  name: 'unsigned',
  newNativeMsg: ({ keys, content, previous }: Message) => ({
    previous: previous?.key ?? null,
    sequence: (previous?.value.sequence ?? 0) + 1,
    author: keys.id,
    timestamp: Date.now(),
    hash: 'sha256',
    content,
    signature: `${randomBytes(64).toString('base64')}.sig.ed25519`
  })
}

const [path = ''] = process.argv.slice(2)
const config = { path, keys: generate(), connections: { incoming: {}, outgoing: {} } }
let opened: Peer | undefined
const peer = (): Peer => opened ??= stack(config)

async function newest(condition: unknown): Promise<number> {
  const { results } = await peer().db.query<{ results: unknown[] }>(where(condition), descending(), paginate(screen), toPromise())
  return results.length
}

const client: Client = {
  start: () => newest(type('post')),
  thread: async (id) => (await peer().db.query<unknown[]>(where(hasRoot(id)), toPromise())).length,
  hashtag: (tag) => newest(channel(tag))
}

function contentOf(item: Item, ids: readonly string[]): object {
  if (item.type === 'post') return { type: 'post', text: item.text, channel: item.tag }
  if (item.type === 'reply') return { type: 'post', text: item.text, root: ids[item.target] }
  return { type: 'vote', vote: { link: ids[item.target], value: 1 } }
}

const deeds = {
  /** Also reads all that `measure` will, so that those indexes are on disk. */
  async fill(count: number): Promise<Thread[]> {
    peer().db.installFeedFormat(unsigned)
    const create = (message: Message) => promisify(peer().db.create)({ ...message, feedFormat: unsigned.name })
    const everybody = Array.from({ length: people }, () => generate())
    const authors = [...everybody]
    const ids: string[] = []
    for (const { name, friends, items } of networkOf(count)) {
      const keys = authors.shift() as Keys
      await create({ keys, content: { type: 'about', about: keys.id, name } })
      for (const friend of friends) {
        await create({ keys, content: { type: 'contact', contact: everybody[friend]?.id, following: true } })
      }
      for (const item of items) {
        const { key } = await create({ keys, content: contentOf(item, ids) })
        if (item.type === 'post') ids.push(key)
      }
    }
    const threads = threadsOf(count, ids)
    await measure(client, threads)
    await promisify(peer().close)(true)
    return threads
  },

  measure: (threads: Thread[]) => measure(client, threads),

  measureHashtagFirst: () => measureHashtagFirst(client),

  measureNewHashtags: (run: number) => measureNewHashtags(client, run)
}

export type Deeds = typeof deeds

serve(deeds)
