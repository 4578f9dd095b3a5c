/**
 * Fills a pub's room with posts, and measures the pauses while the room loads and closes.
 */
import { join } from 'node:path'
import type * as Main from '../../index.js'
import type * as Rooms from '../../addons/entries/rooms.js'
import { built } from '../built.js'
import { serve } from '../deeds.js'
import { watchTurns } from '../longest-turn.js'

const { createStore } = await built<typeof Main>('index')
const { createRooms } = await built<typeof Rooms>('rooms')

const [folder = ''] = process.argv.slice(2)
const [journal, net] = [join(folder, 'pub'), 'posts']
const postsPerAuthor = 1_000

/** Lets one author after the other send its posts of 200 bytes to the pub. */
async function fill(pub: Main.Store, count: number): Promise<void> {
  for (let author = 0; author < count / postsPerAuthor; author += 1) {
    const writer = createStore({ host: `host-${author}`, net })
    for (let i = 0; i < postsPerAuthor; i += 1) {
      writer.register(`${author}/posts/${i}`).write({ text: `post ${i} of ${author} `.padEnd(190, 'x') })
    }
    const [up, down] = [writer.createStream({ receive: false }), pub.createStream({ expected: false })]
    up.sink(down.source)
    down.sink(up.source)
    await writer.settled({ peers: 1 })
    await writer.close()
  }
  await pub.compact()
  await pub.close()
}

function checkCount(found: number, count: number): void {
  if (found !== count) throw new Error(`${found} of ${count} posts were loaded`)
}

const deeds = {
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
