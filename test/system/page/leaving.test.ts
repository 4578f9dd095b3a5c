/**
 * Leaves a page right after a write, while most of its first sync is not stored yet.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { buildSync } from 'esbuild'
import test, { type Test } from 'tape'
import { WebSocket, WebSocketServer } from 'ws'
import { createStore, type Store } from '../../../index.js'
import { replicate } from '../../../addons/entries/stream.js'
import { createPub } from '../../../addons/entries/pub.js'
import { createGroups } from '../../../addons/entries/groups.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { defineGlobals } from '../../addons/journal/page-storage.js'
import { host, root, skipBrowser } from '../../support/chromium.js'
import { deadlineMs } from '../../support/deadline.js'
import { scratchFolder } from '../../support/scratch.js'
import { browserOf, skipFirefox, tabAt } from './tabs.js'

/** More than three transactions hold. */
const rows = 8_000

/** Serves the page. WebSockets go to `onSocket`, and are refused while that is null. */
type Site = { url: string; onSocket: ((socket: WebSocket) => void) | null }

async function startSite(t: Test): Promise<Site> {
  const entryPoints = [join(root, 'test/system/page/leaving-page.ts')]
  const script = buildSync({ entryPoints, bundle: true, write: false }).outputFiles[0]?.text
  const server = createServer(({ url }, response) => {
    const [type, body] = url === '/page.js' ? ['javascript', script] : ['html', '<script src="/page.js"></script>']
    response.writeHead(200, { 'content-type': `text/${type}; charset=utf-8`, connection: 'close' }).end(body)
  })
  await once(server.listen(0, host), 'listening')
  const site: Site = { url: `http://${host}:${(server.address() as AddressInfo).port}/`, onSocket: null }
  new WebSocketServer({ server, verifyClient: () => site.onSocket !== null }).on(
    'connection',
    (socket) => site.onSocket?.(socket)
  )
  t.teardown(() => void server.close())
  return site
}

function fill(store: Pick<Store, 'register'>): void {
  for (let i = 0; i < rows; i += 1) store.register(`row/${i}`).write(i)
}

/** Each starts a pub that has the rows, and resolves with the link to them, if one is needed. */
const pubs: Record<string, (t: Test, site: Site) => Promise<string>> = {
  async keepNode(t, site) {
    const pub = createStore({ host: 'pub', stamps: 'any' })
    t.teardown(() => pub.close())
    fill(pub)
    site.onSocket = (socket) => replicate(pub, socket, { onEnd() {} })
    return ''
  },
  async rooms(t, site) {
    const pub = await createRooms({ host: 'pub', journal: scratchFolder(), options: () => ({ stamps: 'any' }) })
    t.teardown(() => pub.close())
    fill(await pub.open('list'))
    site.onSocket = (socket) => replicate(pub, socket, { allow: () => true, onEnd() {} })
    return ''
  },
  async groups(t, site) {
    const pub = await createPub({ host: 'pub', journal: scratchFolder() })
    t.teardown(() => pub.close())
    site.onSocket = (socket) => replicate(pub, socket, { owner: 'ann', onEnd() {} })
    defineGlobals(t, { WebSocket })
    const founder = await createGroups({ folder: scratchFolder(), connect: site.url.replace('http', 'ws'), linkBase: site.url })
    const id = await founder.create()
    fill(await founder.open(id))
    await founder.ready(id, { timeoutMs: deadlineMs })
    const link = founder.list.value[0]?.link ?? ''
    await founder.close()
    return link
  }
}

for (const [kind, skip] of [['chromium', skipBrowser], ['firefox', skipFirefox]] as const) {
  test(`stores a write in the next transaction of a first sync, in ${kind}`, { skip }, async (t) => {
    const [site, browser] = await Promise.all([startSite(t), browserOf(t, kind)])
    for (const [way, startPub] of Object.entries(pubs)) {
      const open = `openStore('${way}', '${await startPub(t, site)}')`
      const tab = await tabAt(browser, site.url)
      await tab.evaluate(`${open}.then((store) => writeDuringSync(store, 'row/${rows - 1}'))`)
      site.onSocket = null
      await tab.reload()
      const found = await tab.evaluate(`${open}.then((store) => [store.register('note').value, store.names().length < ${rows}])`)
      t.deepEqual(found, ['Buy milk', true], `${way}: the next visit has the note, and only some of the rows`)
      await tab.close()
    }
  })
}
