/**
 * A club's pub: keeps and forwards the changes of all who have the invitation. It cannot alter them.
 *
 * Its keys, its journal and the invitation are in `data`. To end an invitation, delete
 * `data/invitation.json`, start again, and send the new link to those who stay.
 */
import { createHash, randomBytes, timingSafeEqual } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { createNode, ws } from 'pull-gossip/node'
import { createKeys, signed } from 'pull-gossip/signed'
import { net } from './app.js'

/** Serves `/gossip` at a listening server. */
export async function startPub(server) {
  const invitation = keptSecret('invitation', randomBytes(16).toString('base64url'))
  const isInvited = ({ url }) => areSame(new URLSearchParams(url.split('?')[1]).get('invitation') ?? '', invitation)
  function admit(request) {
    if (!isInvited(request)) throw new Error('ask a member for the invitation')
    return 'member'
  }

  // Only a closed network may follow all: strangers could fill the pub.
  const me = await signed({ keys: keptSecret('keys', await createKeys()), follow: 'all' })
  const transports = { ws: ws({ server, admit, clients: false }) }
  const node = createNode({ signed: me, net, journal: 'data/journal', listen: 'ws://127.0.0.1/gossip', transports })
  await node.ready()

  /** Lists the identities and names of those who have a name. */
  function members() {
    return [...me.usage().keys()].flatMap((identity) => {
      const { value } = node.store.register(`${identity}/name`)
      return typeof value === 'string' ? [[identity, value.slice(0, 40)]] : []
    })
  }

  return {
    firstFriend: null,
    path: `/#invitation=${invitation}`,
    routes: { '/members': (request) => (isInvited(request) ? { body: JSON.stringify(members()) } : { status: 403 }) },
    close: () => node.close()
  }
}

/** Returns the value in a file of `data`, which gets `fresh` at the first start. */
function keptSecret(name, fresh) {
  const path = `data/${name}.json`
  if (!existsSync(path)) {
    mkdirSync('data', { recursive: true })
    writeFileSync(`${path}.new`, JSON.stringify(fresh), { mode: 0o600, flush: true })
    renameSync(`${path}.new`, path)
  }
  return JSON.parse(readFileSync(path, 'utf8'))
}

function areSame(one, other) {
  const hashOf = (text) => createHash('sha256').update(text).digest()
  return timingSafeEqual(hashOf(one), hashOf(other))
}
