/**
 * Loads a pub's posts: from a journal, as a room, and from a plain file that is parsed into a Map.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type * as Main from '../../index.js'
import type * as Journals from '../../lib/entries/journal.js'
import type * as Rooms from '../../lib/entries/rooms.js'
import type * as Signed from '../../lib/entries/signed.js'
import { built } from '../built.js'
import { cpuMs, serve } from '../deeds.js'
import { watchTurns } from '../longest-turn.js'

const { createStore } = await built<typeof Main>('index')
const { openJournal } = await built<typeof Journals>('journal')
const { createRooms } = await built<typeof Rooms>('rooms')
const { createKeys, signed } = await built<typeof Signed>('signed')

const [folder = '', sort = ''] = process.argv.slice(2)
const [journal, plainFile, net] = [join(folder, 'pub'), join(folder, 'plain'), 'posts']
const postsPerAuthor = 1_000
const pubKeys = await createKeys()

async function openPub(): Promise<Main.Store> {
  const who = sort === 'signed' ? { signed: await signed({ keys: pubKeys, follow: 'all' }) } : { host: 'pub' }
  return createStore({ ...who, net, journal: await openJournal(journal) })
}

/** Lets one author after the other send its posts of 200 bytes to the pub. Also writes the plain file. */
async function fill(pub: Main.Store, count: number): Promise<void> {
  const lines: string[] = []
  for (let author = 0; author < count / postsPerAuthor; author += 1) {
    const keys = await createKeys()
    const writer = createStore({
      ...sort === 'signed' ? { signed: await signed({ keys, follow: [] }) } : { host: `host-${author}` },
      net
    })
    for (let i = 0; i < postsPerAuthor; i += 1) {
      const [name, post] = [`${sort === 'signed' ? keys.id : author}/posts/${i}`, {
        text: `post ${i} of ${author} `.padEnd(190, 'x')
      }]
      writer.register(name).write(post)
      lines.push(JSON.stringify([name, author, i, Date.now(), post]))
    }
    const [up, down] = [writer.createStream({ receive: false }), pub.createStream({ expected: false })]
    up.sink(down.source)
    down.sink(up.source)
    await writer.settled({ peers: 1 })
    await writer.close()
  }
  await pub.compact()
  await pub.close()
  writeFileSync(plainFile, lines.join('\n'))
}

function checkCount(found: number, count: number): void {
  if (found !== count) throw new Error(`${found} of ${count} posts were loaded`)
}

const deeds = {
  fill: async (count: number) => fill(await openPub(), count),

  /** The CPU of a start from the journal. */
  async load(count: number): Promise<number> {
    const beforeMs = cpuMs()
    const pub = await openPub()
    const spentMs = cpuMs() - beforeMs
    checkCount(pub.names().length, count)
    await pub.close()
    return spentMs
  },

  /** The CPU to parse the plain file into a Map. */
  parse(count: number): number {
    const beforeMs = cpuMs()
    const rows = readFileSync(plainFile, 'utf8').split('\n').map((line) => JSON.parse(line) as [name: string, ...unknown[]])
    checkCount(new Map(rows.map((row) => [row[0], row])).size, count)
    return cpuMs() - beforeMs
  },

  async fillRoom(count: number): Promise<void> {
    const rooms = await createRooms({ host: 'pub', journal })
    await fill(await rooms.open(net), count)
    await rooms.close()
  },

  /** The longest turn while the room loads, and while it closes after a write. */
  async visitRoom(count: number): Promise<{ loadMs: number; closeMs: number }> {
    const rooms = await createRooms({ host: 'pub', journal })
    const longest = watchTurns()
    const store = await rooms.open(net)
    const loadMs = await longest()
    checkCount(store.names().length, count)
    await longest()
    store.counter('visits').increment()
    await store.close()
    await rooms.close()
    return { loadMs, closeMs: await longest() }
  }
}

export type Deeds = typeof deeds

serve(deeds)
