/**
 * Makes up the social network of the row `social`, and measures a client that reads it.
 */
import { cpuMs } from '../deeds.js'
import { quiet } from '../quiet.js'

export const people = 300
const [friendsEach, hashtags, dayMs] = [20, 50, 86_400_000]
export const words = 'and some ordinary words that fill a post to about the length of a short note, as people write them'

/** The rows of a screen. */
export const screen = 20

/** `measure` reads so many threads, and the first so many hashtags. */
const viewsEach = 5

/** `target` is the number of an earlier person's post. Posts are counted from 0, without replies. */
export type Item =
  | { type: 'post'; at: number; text: string; tag: string }
  | { type: 'reply'; at: number; text: string; target: number }
  | { type: 'like'; at: number; target: number }

export type Person = { name: string; friends: number[]; items: Item[] }

/** The ID of a post, and the number of its replies. */
export type Thread = { id: string; replies: number }

/** What a client reads. Each call resolves with the number of rows that it has found. */
export type Client = {
  /** Opens the stored network, and reads the newest screen of posts. */
  start(): Promise<number>
  thread(id: string): Promise<number>
  /** Reads the newest screen of a hashtag. */
  hashtag(tag: string): Promise<number>
}

const tagAt = (index: number): string => `tag${index % hashtags}`

/** Yields the same people at each call. Each writes an item a day, and all are within two hops of the first. */
export function* networkOf(count: number): Generator<Person> {
  const each = count / people
  const firstAt = Date.now() - (each + 1) * dayMs
  let [posts, seed] = [0, 1]
  for (let person = 0; person < people; person += 1) {
    const earlier = posts
    const items = Array.from({ length: each }, (_, day): Item => {
      const [at, text] = [firstAt + day * dayMs + person * 1_000, `Note ${day} of person ${person} ${words}`]
      if (day % 3 === 0 || earlier === 0) {
        posts += 1
        return { type: 'post', at, text, tag: tagAt(posts) }
      }
      seed = seed * 48_271 % 2_147_483_647
      const target = seed % earlier
      return day % 3 === 1 ? { type: 'reply', at, text, target } : { type: 'like', at, target }
    })
    const friends = Array.from({ length: friendsEach }, (_, i) => (person * friendsEach + i + 1) % people)
    yield { name: `Person ${person}`, friends: friends.filter((friend) => friend !== person), items }
  }
}

/** Returns the longest threads. `ids` has the IDs of all posts. */
export function threadsOf(count: number, ids: readonly string[]): Thread[] {
  const threads = ids.map((id) => ({ id, replies: 0 }))
  for (const { items } of networkOf(count)) {
    for (const item of items) {
      if (item.type === 'reply') (threads[item.target] as Thread).replies += 1
    }
  }
  return threads.sort((a, b) => b.replies - a.replies).slice(0, viewsEach)
}

async function cpuOf(read: () => Promise<number>, rows: number): Promise<number> {
  const beforeMs = cpuMs()
  const found = await read()
  if (found !== rows) throw new Error(`${found} rows were read instead of ${rows}`)
  return cpuMs() - beforeMs
}

/**
 * The CPU of the first read, and of a second one right after it. Then that of the work which goes on in
 * the background, and the mean of the other reads when that work is done.
 */
async function cpuOfEach(what: string, reads: (() => Promise<number>)[]): Promise<Record<string, number>> {
  await quiet()
  const spent: number[] = []
  for (const read of reads.slice(0, 2)) spent.push(await read())
  const beforeMs = cpuMs()
  await quiet()
  const backgroundMs = cpuMs() - beforeMs
  for (const read of reads.slice(2)) spent.push(await read())
  const [first = NaN, second = NaN, ...further] = spent
  return {
    [`the first ${what}, ms`]: first,
    [`the second ${what}, ms`]: second,
    [`background work for ${what}s, ms`]: backgroundMs,
    [`a further ${what}, ms`]: further.reduce((sum, ms) => sum + ms, 0) / further.length
  }
}

/** Measures a hashtag as the very first view after a start, when no view has begun an index. */
export async function measureHashtagFirst(client: Client): Promise<Record<string, number>> {
  await cpuOf(() => client.start(), screen)
  await quiet()
  return { 'a hashtag as the very first view, ms': await cpuOf(() => client.hashtag(tagAt(0)), screen) }
}

/**
 * Measures hashtags that no process has searched before, as the first views after a start. ssb-db2 builds
 * an index for each hashtag, and keeps it on disk. So each `run` of a stored network gets other hashtags.
 */
export async function measureNewHashtags(client: Client, run: number): Promise<Record<string, number>> {
  const indexes = [0, 1, 2].map((i) => viewsEach + 3 * run + i)
  if (indexes.some((index) => index >= hashtags)) throw new Error(`the new hashtags suffice for only ${run} runs`)
  await cpuOf(() => client.start(), screen)
  return cpuOfEach('new hashtag', indexes.map((index) => () => cpuOf(() => client.hashtag(tagAt(index)), screen)))
}

/**
 * Measures a start, and then the views of these threads and of as many hashtags. Without threads, only the start.
 *
 * The hashtags follow the threads and their background work, which may have indexed the hashtags too.
 */
export async function measure(client: Client, threads: readonly Thread[]): Promise<Record<string, number>> {
  const start = { 'a start, ms': await cpuOf(() => client.start(), screen) }
  if (threads.length === 0) return start
  const thread = await cpuOfEach('thread', threads.map(({ id, replies }) => () => cpuOf(() => client.thread(id), replies)))
  const hashtag = await cpuOfEach('hashtag', threads.map((_, i) => () => cpuOf(() => client.hashtag(tagAt(i)), screen)))
  await quiet()
  globalThis.gc?.()
  const { heapUsed, external, rss } = process.memoryUsage()
  return { ...start, ...thread, ...hashtag, 'heap, MB': (heapUsed + external) / 1e6, 'resident, MB': rss / 1e6 }
}
