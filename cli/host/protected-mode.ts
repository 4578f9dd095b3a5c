/**
 * Keeps a host from serving other machines by accident. A node has the same rule, but its error
 * names options, and not flags.
 */
import { shownAddress } from '../../lib/base/redact-address.js'
import { nodeNetwork } from '../../addons/node/default-transports.js'
import { Transports } from '../../addons/node/links/transports.js'
import { isLoopback } from '../../lib/transport/ip.js'
import { exits, Failure } from '../common/exit-codes.js'
import type { Certificates } from './certificates.js'
import { usesCertificates, type Endpoints } from './endpoint-flags.js'
import type { HostFlags } from './run.js'

/** @throws Failure if other machines could connect, and nothing would check them, or if the flags contradict each other. */
export function refuseUnguarded(flags: HostFlags, { http }: Endpoints, certificates: Certificates): void {
  const guard = flags.keyFile !== undefined ? '--key-file' : flags.identityFile !== undefined ? '--identity-file' : null
  if (flags.allowAnyone === true && guard !== null) {
    throw new Failure(`--allow-anyone means nothing with ${guard}: remove it, or unset PULL_GOSSIP_ALLOW_ANYONE.`, exits.usage)
  }
  if (flags.allowAnyone === true || guard !== null) return
  const transports = new Transports(nodeNetwork, certificates.transports, flags.host, undefined)
  for (const uri of (flags.listen ?? []).map((one) => transports.read(one, 'listen'))) {
    transports.of(uri).whenExposed?.(uri, () => {
      throw exposed(`${shownAddress(uri)} could read and write everything`, '--key-file, --identity-file, --tickets or tls://')
    })
  }
  if (http !== null && !isLoopback(http.address) && http.token === undefined && !usesCertificates(flags))
    throw exposed(`--http ${flags.http} could read all values`, '--http-token or --key-file')
}

function exposed(what: string, guards: string): Failure {
  const onPurpose = 'To let everybody in on purpose, add --allow-anyone.'
  return new Failure(`anybody who reaches ${what}: listen at 127.0.0.1, or use ${guards}. ${onPurpose}`, exits.usage)
}
