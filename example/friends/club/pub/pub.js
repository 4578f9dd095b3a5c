/**
 * Starts a club's pub: the server that keeps and forwards its members' posts and photos. It cannot alter them.
 */
import { randomBytes } from 'node:crypto'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { createNode, ws } from 'pull-gossip/node'
import { createKeys, followGraph, identityOf, signed } from 'pull-gossip/signed'
import { PhotoRows } from '../shared/photo-rows.js'
import { checkKeysAreKept, keptValue, writeValue } from './data-folder.js'
import { Handovers } from './handovers.js'
import { listen } from './http.js'
import { Logins } from './logins.js'
import { Members } from './members.js'
import { operatorRoutes } from './operator-routes.js'
import { Photos } from './photos.js'

/**
 * Resolves with `{ store, invitationLink(), close() }` once the pub is listening.
 *
 * `origin` is the address at which people open the page. `routes` are for members, and also get
 * `member`, the caller's identity. `publicRoutes` are for everybody. http.js describes routes.
 */
export async function startPub(options) {
  const { net, origin, port = 8080, address = '127.0.0.1', folder = 'data', limits } = options
  const { membersMax = 500, quotaBytes = 200e6, routes = {}, publicRoutes = {} } = options
  const givenOrigins = origin === undefined ? null : [checkedOrigin(origin)]
  checkKeysAreKept(folder)
  const keys = keptValue(folder, 'keys', await createKeys())
  const firstInvitation = keptValue(folder, 'invitation', randomBytes(16).toString('base64url'))
  const { server, url, serve, stop } = await listen(port, address)
  const origins = givenOrigins ?? [url, url.replace('127.0.0.1', 'localhost')]

  const graph = followGraph({ hops: 1 })
  const me = await signed({ keys, follow: graph })
  const node = createNode({
    signed: me,
    net,
    limits,
    journal: join(folder, 'journal'),
    // Any start may be from a backup. That costs an author only if this run admits or removes
    // somebody, or replaces the invitation.
    restored: true,
    listen: 'ws://127.0.0.1/gossip',
    transports: { ws: ws({ server, origins, clients: false }) },
    // A peer has proven its identity before this is asked, so the WebSocket needs no login.
    authorize: ({ host, proven }) => proven && graph.value.get(identityOf(host)) === 1
  })
  const { store } = node
  await graph.ready
  // The pub of version 0.8.0 had no list. Its members are those whose posts it has stored.
  for (const identity of graph.strays().keys()) graph.follow(identity)
  await node.ready()

  const members = new Members({ store, graph, keys, net, firstInvitation, membersMax })
  const logins = new Logins({ net, origins, members })
  const photos = new Photos({ folder: join(folder, 'photos'), rows: new PhotoRows(store, me), members, quotaBytes })
  const handovers = new Handovers()
  graph.subscribe(() => {
    store.reauthorize()
    photos.deleteFormerMembers()
  })

  const invitationLink = () => `${origins[0]}/#invitation=${members.invitation}`
  const memberRoutes = {
    ...routes,
    ...photos.routes,
    ...handovers.routes,
    ...operatorRoutes({ operator: keys.id, members, invitationLink }),
    'GET /club/me': async ({ member }) => ({ pass: await members.passOf(member), invitationLink: invitationLink() })
  }
  const openRoutes = { ...publicRoutes, ...logins.routes, ...handovers.publicRoutes, 'GET /club/time': () => Date.now() }
  serve({ ...openRoutes, ...withLogin(logins, memberRoutes) })
  writeValue(folder, 'running', { url, origin: origins[0], net }) // operator.js finds the pub by this file.

  async function close() {
    stop() // The server stops first. Otherwise it would answer a page that dials again with 404.
    rmSync(join(folder, 'running.json'), { force: true })
    await node.close()
  }
  return { store, invitationLink, close }
}

function withLogin(logins, routes) {
  const guarded = (route) => (given) => route({ ...given, member: logins.memberOf(given.request) })
  return Object.fromEntries(Object.entries(routes).map(([path, route]) => [path, guarded(route)]))
}

/** Returns an origin as browsers write it. */
function checkedOrigin(given) {
  const url = URL.canParse(given) ? new URL(given) : null
  if (/^https?:$/.test(url?.protocol) && url.pathname === '/') return url.origin
  throw new Error(`"origin" (--origin) must be like https://club.example.org, without a path, not ${JSON.stringify(given)}.`)
}
