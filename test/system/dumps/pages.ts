/**
 * Writes the dumps of pages that use the package's journals in IndexedDB.
 */
import type { Page } from 'playwright-core'
import type { Test } from 'tape'
import { holds, inPage, writesEnd } from '../../support/chromium.js'
import { bundled, Front } from '../page/front.js'
import type { Source, Writer } from './dumps.js'
import { oldPageAt } from './old-page.js'
import * as scripts from './page-scripts.js'
import { dumpPage, type Stored } from './page-storage.js'

/** Loads a script, runs its `visit`, and does both again until it has so many visits. */
async function visited(t: Test, { project }: Source, script: string, visits: number): Promise<Page> {
  const front = await Front.open(t, { '/old.js': await bundled(script, project) })
  const page = await oldPageAt(t, front.url)
  for (let count = 0; count < visits; count += 1) {
    await page.goto(`${front.url}/old`)
    await holds(page, 'globalThis.visit')
    await inPage(page, 'visit()')
    await writesEnd(page)
  }
  return page
}

function twoVisits(since: string, script: string): Writer<Stored> {
  return { since, write: async (t, source) => dumpPage(await visited(t, source, script, 2)) }
}

/** Rooms in format 1, of which `chat` is large. Its texts are runs of `x`, which keep the dump small. */
function largeRoom(count: number, chars: number): Writer<Stored> {
  const script = `import { createRooms } from 'pull-gossip/rooms'
    globalThis.visit = async () => {
      const rooms = await createRooms({ journal: 'ann' })
      for (const name of ['small', 'spare']) await rooms.open(name)
      const store = await rooms.open('chat')
      for (let i = 0; i < ${count}; i += 1) store.register(String(1e11 + i)).write('x'.repeat(${chars}))
      localStorage.host = rooms.host
      await rooms.close()
    }`
  return { since: '0.5.0', until: '0.5.0', write: async (t, source) => dumpPage(await visited(t, source, script, 1)) }
}

export const pageWriters = {
  'page-store': twoVisits('0.2.0', scripts.store),
  'page-client': twoVisits('0.3.0', scripts.client),
  'page-kept-node': twoVisits('0.4.0', scripts.keptNode),
  'page-rooms': twoVisits('0.5.0', scripts.rooms),
  'page-groups': twoVisits('0.6.0', scripts.groups),
  'page-many-posts': largeRoom(1_200, 200),
  'page-long-posts': largeRoom(200, 6_668)
}
