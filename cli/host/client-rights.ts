/**
 * Turns `--client-right` into the option `authorize` of a host.
 */
import { clientHost } from '../../addons/client/server/server.js'
import type { Authorize } from '../../lib/host/core/authorize.js'
import { withoutGuard } from '../../addons/node/protected-mode.js'
import type { FurtherRight } from '../../lib/protocol/sync/access/access.js'
import { exits, Failure } from '../common/exit-codes.js'
import { suggestion } from '../common/flags.js'
import type { HostFlags } from './run.js'

const known: readonly string[] = ['sets', 'expire', 'delete'] satisfies FurtherRight[]

/**
 * Returns undefined without the flag. Hosts and pages with a store keep their default rights.
 *
 * @throws Failure for an unknown right, or if no client can write at this host.
 */
export function authorizeOf(flags: HostFlags): Authorize | undefined {
  const given = flags.clientRight?.map((right) => right.toLowerCase()) ?? []
  if (given.length === 0) return undefined
  const unknown = given.find((right) => !known.includes(right))
  if (unknown !== undefined) {
    throw new Failure(`--client-right takes ${known.join(', ')}, not "${unknown}"${suggestion(unknown, known)}`, exits.usage)
  }
  const why = whyNoClientWrites(flags)
  if (why !== null) throw new Failure(`--client-right means nothing ${why}.`, exits.usage)
  const rights = Object.fromEntries(given.map((right) => [right, true]))
  const authorize: Authorize = ({ host }) => (host === clientHost ? rights : true)
  if (flags.allowAnyone !== true) withoutGuard.add(authorize)
  return authorize
}

function whyNoClientWrites({ identityFile, keyFile, httpClients, httpWrite, listen = [] }: HostFlags): string | null {
  if (identityFile !== undefined) return 'with --identity-file: the clients of a signed host only read'
  if (keyFile !== undefined && httpClients !== true) return 'with --key-file, unless --http-clients lets clients in'
  const hasWebSocket = httpWrite === true || listen.some((address) => /^wss?:/i.test(address))
  return hasWebSocket ? null : 'without --http-write, or --listen at a ws:// or wss:// address'
}
