/**
 * Serves a page's script, and a pub of groups.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Test } from 'tape'
import { WebSocketServer } from 'ws'
import { replicate } from '../../../addons/entries/stream.js'
import { createPub } from '../../../addons/entries/pub.js'
import { scratchFolder } from '../../support/scratch.js'

export type Site = { url: string; isOnline: boolean }

/** The pub answers once `isOnline` is set. */
export async function serveGroups(t: Test, script: string | undefined): Promise<Site> {
  const pub = await createPub({ host: 'pub', journal: scratchFolder() })
  const server = createServer(({ url }, response) => {
    const [type, body] = url === '/page.js' ? ['javascript', script] : ['html', '<script src="/page.js"></script>']
    response.writeHead(200, { 'content-type': `text/${type}; charset=utf-8`, connection: 'close' }).end(body)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const site = { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`, isOnline: false }
  // It refuses before the handshake. After a reset right behind it, a tab that freezes blocks all of Chromium's dials to this port.
  const sockets = new WebSocketServer({ server, verifyClient: () => site.isOnline })
  sockets.on('connection', (socket) => replicate(pub, socket, { owner: 'ann' }))
  t.teardown(() => pub.close().finally(() => server.close()))
  return site
}
