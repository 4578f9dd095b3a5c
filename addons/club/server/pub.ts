/**
 * Starts a club's pub: the server that keeps and forwards its members' posts and photos. It cannot alter them.
 */
import { join } from 'node:path'
import { asyncDispose } from '../../../lib/base/dispose.js'
import type { GivenLimits, Store } from '../../../index.js'
import { check, checkOptions, flag, text, whole, type Rules } from '../../../lib/base/option-rules.js'
import { warn, warnOfCallback } from '../../../lib/base/warn.js'
import { createNode, ws, type GossipNode } from '../../entries/node.js'
import { createKeys, followGraph, signed, type SsbKeys } from '../../entries/signed.js'
import { PhotoRows } from '../shared/photo-rows.js'
import { checkKeysAreKept, keptValue, removeValue, writeValue } from './data-folder.js'
import { DiskSpace } from './disk-space.js'
import { SyncGate } from './sync-gate.js'
import { DeviceLinks } from './device-links.js'
import { listen, type Listening, type MemberRoutes, type PublicRoutes } from './http.js'
import { Logins } from './logins.js'
import { Members, newFirstInvitation } from './members.js'
import { operatorRoutes } from './operator-routes.js'
import { checkedOrigin, Origins } from './origins.js'
import { PhotoFiles } from './photo-files.js'
import { Photos } from './photos.js'

/** The options of `startPub`. */
export type ClubPubOptions = {
  /** The name of your app. Its pages must pass the same to `openClub`. */
  net: string
  /** Where members open the page, such as `https://club.example.org`. Default: where the pub listens. */
  origin?: string | undefined
  /** Default: 8080. */
  port?: number | undefined
  /** Default: `127.0.0.1`. */
  address?: string | undefined
  /** The folder for the pub's keys, posts and photos. Default: `data`. */
  folder?: string | undefined
  /**
   * Pass it at the first start after a restore from a backup. Nobody can then join until the operator
   * runs `new-invitation`, even if the pub is restarted in between.
   */
  restored?: boolean | undefined
  /** The most members. Default: 500. */
  membersMax?: number | undefined
  /** The space for each member's photos. Default: 200 MB. */
  quotaBytes?: number | undefined
  /** Your own routes for members, such as `'GET /door-code'`. */
  routes?: MemberRoutes | undefined
  /** Your own routes for everybody, such as the files of the page. */
  publicRoutes?: PublicRoutes | undefined
  /** The limits of the pub's node. */
  limits?: GivenLimits | undefined
}

/** A running pub. */
export type ClubPub = {
  /** Has all members' rows. */
  readonly store: Store
  /** Returns the link for new members, which changes with each removal. */
  readonly invitationLink: () => string
  readonly close: () => Promise<void>
  /** Calls `close`, for `await using`. */
  [asyncDispose](): Promise<void>
}

type Ground = { folder: string; keys: SsbKeys; firstInvitation: string; origins: Origins; http: Listening }

const rules: Rules<ClubPubOptions> = {
  net: text,
  origin: text,
  port: null,
  address: text,
  folder: text,
  restored: flag,
  membersMax: whole,
  quotaBytes: ['a number of bytes', (value) => typeof value === 'number' && value >= 0],
  routes: null,
  publicRoutes: null,
  limits: null
}

/**
 * Starts a club's pub, and resolves once it is listening.
 *
 * Rejects with `ERR_OPTION` for a wrong option, `ERR_JOURNAL` if the folder's keys are missing or
 * damaged, `ERR_LOCKED` if another pub has the folder, and Node's error if the port is taken.
 *
 * @example
 * ```ts
 * import { startPub } from 'pull-gossip/club-server'
 *
 * const pub = await startPub({ net: 'market', port: 0, folder: 'club-data' })
 * console.log(pub.invitationLink().includes('/#invitation=')) // prints: true
 * await pub.close()
 * ```
 */
export async function startPub(options: ClubPubOptions): Promise<ClubPub> {
  checkOptions(options, rules, 'startPub')
  check('net', text, options.net)
  const { origin, port = 8080, address = '127.0.0.1', folder = 'data' } = options
  const givenOrigin = origin === undefined ? null : checkedOrigin(origin)
  checkKeysAreKept(folder)
  const keys = keptValue(folder, 'keys', await createKeys())
  if (options.restored === true) {
    writeValue(folder, 'restored', true)
    // Version 0.19.0 ignores restored.json, so the invitations in the backup must stop working in any case.
    writeValue(folder, 'invitation', newFirstInvitation())
  }
  const firstInvitation = keptValue(folder, 'invitation', newFirstInvitation())
  const http = await listen(port, address)
  try {
    return await serve(options, { folder, keys, firstInvitation, origins: new Origins(givenOrigin, http.url), http })
  } catch (error) {
    http.stop()
    throw error
  }
}

async function serve(options: ClubPubOptions, { folder, keys, firstInvitation, origins, http }: Ground): Promise<ClubPub> {
  const { net, limits, membersMax = 500, quotaBytes = 200e6, routes, publicRoutes } = options
  const graph = followGraph({ hops: 1 })
  const me = await signed({ keys, follow: graph })
  const disk = new DiskSpace(folder)
  const node = createNode({
    signed: me,
    net,
    limits,
    journal: join(folder, 'journal'),
    // Any start may be from a backup. That costs an author only if this run admits or removes
    // somebody, or replaces the invitation.
    restored: true,
    listen: 'ws://127.0.0.1/gossip',
    transports: { ws: ws({ server: http.server, origins: '*', admit: (raw): string | true => gate.admit(raw), clients: false }) },
    authorize: (peer): boolean => gate.authorize(peer)
  })
  const { store } = node
  limitWarnings(node)
  disk.watch(store)
  const members = new Members({ store, graph, keys, net, folder, firstInvitation, membersMax })
  const gate = new SyncGate(members, origins, () => store.reauthorize())
  const invitationLink = (): string => `${origins.main}/#invitation=${members.invitation}`
  try {
    await graph.ready
    members.keepFormerAuthors()
    members.watch(() => store.reauthorize())
    await node.ready()
    const rows = new PhotoRows(store, me)
    const files = new PhotoFiles(join(folder, 'photos'))
    const photos = new Photos(files, disk, rows, members, quotaBytes)
    const [logins, deviceLinks] = [new Logins(net, origins, members), new DeviceLinks()]
    http.serve({
      ...gate.publicRoutes, // An app may have a `/members` of its own.
      ...publicRoutes,
      ...logins.publicRoutes,
      ...deviceLinks.publicRoutes,
      'GET /club/time': () => Date.now(),
      ...logins.guard({
        ...routes,
        ...photos.routes,
        ...deviceLinks.routes,
        ...operatorRoutes({ operator: keys.id, store, members, files, disk, rows, invitationLink }),
        // The link is read before the wait, so that a removal meanwhile does not hand out its successor.
        'GET /club/me': async ({ member }) => ({ invitationLink: invitationLink(), pass: await members.passOf(member) })
      })
    })
    writeValue(folder, 'running', { url: http.url, origin: origins.main, net })
    disk.keepSpare()
  } catch (error) {
    await node.close()
    throw error
  }

  async function close(): Promise<void> {
    warnOfCallback('close', arguments)
    http.stop() // The server stops first. Otherwise it would answer a page that dials again with 404.
    disk.close()
    removeValue(folder, 'running')
    await node.close()
  }
  return { store, invitationLink, close, [asyncDispose]: close }
}

function limitWarnings(node: GossipNode): void {
  // Pages come and go, and removed members keep dialling. The operator needs no warning of that.
  node.on('disconnect', () => {})
  // Strangers can cause the other refusals at will, so each code is reported once.
  const quietCodes = new Set<unknown>(['ERR_RIGHT'])
  node.on('refused', (_, __, error) => {
    if (error === undefined || quietCodes.has(error.code)) return
    quietCodes.add(error.code)
    warn(`The club's pub has refused a connection: ${error.message} (This is shown once.)`)
  })
}
