/**
 * Opens with today's package what the pages of each release have stored in Chromium's IndexedDB.
 */
import type { Page } from 'playwright-core'
import test, { type Test } from 'tape'
import { createNode, type GossipNode } from '../../../addons/entries/node.js'
import { createKeys, signed } from '../../../addons/entries/signed.js'
import { profileOf } from '../../support/browser.js'
import { holds, inPage, skip } from '../../support/chromium.js'
import { eventually } from '../../support/deadline.js'
import { listening } from '../../support/nodes.js'
import { openToday, type Project } from '../../support/released.js'
import { dumpsOf } from '../dumps/dumps.js'
import * as scripts from '../dumps/page-scripts.js'
import { restorePage, type Stored } from '../dumps/page-storage.js'
import { bundled, Front } from './front.js'

let today: Project | undefined

type Site = { front: Front; page: Page; version: string; load: () => Promise<void> }

/** Defines a test for each dump of this name. Its site has the dump, and `load` starts the script with today's package. */
function forEachDump(what: string, name: string, script: string, check: (t: Test, site: Site) => Promise<void>): void {
  let code: Promise<string> | undefined
  for (const [version, stored] of dumpsOf<Stored>(name)) {
    test(`${what} when a page of ${version} has stored it`, { skip }, async (t) => {
      const front = await Front.open(t, { '/today.js': await (code ??= bundled(script, today ??= openToday())) })
      const page = await (await profileOf(t)).newPage()
      page.on('pageerror', (error) => t.fail(`the page threw ${error.stack ?? error.message}`))
      await restorePage(page, front.url, stored)
      const load = async (): Promise<void> => {
        await page.goto(`${front.url}/today`)
        await holds(page, 'globalThis.visit')
      }
      await check(t, { front, page, version, load })
    })
  }
}

/** Checks the third visit, which finds the release's format, and the fourth, which finds today's. */
function visitsFind(expected: (visit: number) => unknown): (t: Test, site: Site) => Promise<void> {
  return async (t, { page, load }) => {
    for (const visit of [3, 4]) {
      await load()
      t.deepEqual(await inPage(page, 'visit()'), expected(visit), `visit ${visit}`)
    }
  }
}

async function serve(t: Test, front: Front, server: GossipNode): Promise<GossipNode> {
  t.teardown(() => server.close())
  await listening(server)
  front.ports = [Number(new URL(server.info() ?? '').port)]
  return server
}

forEachDump(
  'opens a store whole',
  'page-store',
  scripts.store,
  visitsFind((visit) => ({ isSameHost: true, values: [visit, 299 * visit] }))
)

forEachDump(
  'opens a room and a private room whole',
  'page-rooms',
  scripts.rooms,
  visitsFind((visit) => ({ isSameHost: true, rooms: 2, lunch: [visit, 299 * visit], group: [visit, 9 * visit] }))
)

forEachDump(
  'opens a catalog of groups whole',
  'page-groups',
  scripts.groups,
  visitsFind((visit) => ({
    values: [4, 3, 2, 1].slice(-visit).map((visits) => [visits, 9 * visits]),
    isSameLink: true,
    logout: 'ERR_UNSENT'
  }))
)

forEachDump('sends all of a signed journal with keepNode', 'page-kept-node', scripts.keptNode, async (t, site) => {
  const me = await signed({ keys: await createKeys(), follow: 'all' })
  const { store } = await serve(t, site.front, createNode({ signed: me, net: 'club', listen: 'ws://127.0.0.1:0' }))
  const authors = new Set<string>()
  store.on('change', ({ author }) => authors.add(author))
  await visitsFind((visit) => [visit, 9 * visit])(t, site)
  await eventually(() => store.counter('visits').value === 4 && store.set('posts').values().length === 36)
  t.equal(authors.size, 1, 'the page goes on as the same author')
})

forEachDump("sends each write of a client's outbox once", 'page-client', scripts.client, async (t, site) => {
  const { store } = await serve(
    t,
    site.front,
    createNode({ host: 'server', listen: 'ws://127.0.0.1:0', authorize: () => ({ read: true, write: true, sets: true }) })
  )
  for (const visit of [3, 4]) {
    await site.load()
    await inPage(site.page, `client.counter('votes').increment(100), client.settled()`)
    await eventually(() => store.counter('votes').value >= 4 + 100 * (visit - 2))
  }
  await inPage(site.page, 'client.settled()')
  t.deepEqual(
    [store.counter('votes').value, store.register('dish/1').value, store.register('dish/2').value, store.set('posts').values()],
    [204, { name: 'soup' }, { name: 'soup' }, site.version === '0.3.0' ? [] : ['post 1', 'post 2']]
  )
})
