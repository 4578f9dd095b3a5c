/**
 * Classifies addresses, and decides which ones the mesh dials and trusts.
 *
 * Other hosts choose the addresses in the member list. So the mesh dials only those that are of the
 * same sort as an address that the user gave.
 */
import { BlockList, isIP } from 'node:net'
import { needsZone, withoutZone } from '../../../lib/transport/network-interfaces.js'

/** Where an IP address leads. */
type Scope = 'loopback' | 'linkLocal' | 'private' | 'public'

/** The unspecified addresses `0.0.0.0` and `::` lead to this machine, too. */
const subnets: Readonly<Record<Exclude<Scope, 'public'>, readonly string[]>> = {
  loopback: ['127.0.0.0/8', '0.0.0.0/8', '::/127'],
  linkLocal: ['169.254.0.0/16', 'fe80::/10'],
  private: ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10', 'fc00::/7']
}

let lists: [Scope, BlockList][] | undefined

/** Returns the scope of an IP address or of `localhost`. Other names count as public. */
export function scopeOf(host: string): Scope {
  const address = withoutZone(host)
  if (/(^|\.)localhost\.?$/i.test(address)) return 'loopback'
  if (isIP(address) === 0) return 'public'
  lists ??= Object.entries(subnets).map(([scope, all]) => [scope as Scope, blockListOf(all)])
  return lists.find(([, list]) => list.check(address, familyOf(address)))?.[0] ?? 'public'
}

function blockListOf(all: readonly string[]): BlockList {
  const list = new BlockList()
  for (const [address = '', bits] of all.map((subnet) => subnet.split('/')))
    list.addSubnet(address, Number(bits), familyOf(address))
  return list
}

/** The address must be valid. `isIP` would compile a large pattern, which slows every start. */
function familyOf(address: string): 'ipv4' | 'ipv6' {
  return address.includes(':') ? 'ipv6' : 'ipv4'
}

/** Returns the host of an address in its normal form, such as `127.0.0.1` for `tcp://127.1:80`. */
function hostOf(uri: string): string {
  if (schemeOf(uri) === 'unix') return ''
  const url = uri.replace(/^[^:]*/, 'http').replace(/%[^\]]*\]/, ']')
  return URL.canParse(url) ? new URL(url).hostname.replace(/^\[(.*)\]$/, '$1') : ''
}

function schemeOf(uri: string): string {
  return uri.split(':', 1)[0] ?? ''
}

/** Whether a listening address stands for all interfaces. Other hosts cannot dial that. */
export function isWildcard(uri: string): boolean {
  return ['0.0.0.0', '::'].includes(hostOf(uri))
}

/** Whether an address leads to different hosts on different machines. */
export function isLocal(uri: string): boolean {
  return schemeOf(uri) === 'unix' || ['loopback', 'linkLocal'].includes(scopeOf(hostOf(uri)))
}

/** Matches the zone in an address like `tcp://[fe80::1%eth0]:4000`, or the spot for one. */
const zonePattern = /(%[^\]]*)?(?=\])/

/** Gives a link-local IPv6 address another zone, such as `%eth0`, or none. */
export function withZone(uri: string, zone: string): string {
  return needsZone(hostOf(uri)) ? uri.replace(zonePattern, () => zone) : uri
}

/** Learns from the addresses that the user gave which others the mesh may dial. */
export class DialPolicy {
  readonly #schemes = { dial: new Set<string>(), listen: new Set<string>() }
  readonly #scopes = new Set<Scope>(['private', 'public'])
  /** The zones of the user's link-local addresses. */
  readonly #zones = new Set<string>()

  /** Records addresses of `connect` or `listen`. */
  allowLike(uris: readonly string[], use: 'dial' | 'listen'): void {
    for (const uri of uris) {
      this.#schemes[use].add(schemeOf(uri))
      if (!isWildcard(uri) || use === 'dial') this.#scopes.add(scopeOf(hostOf(uri)))
      if (needsZone(hostOf(uri))) this.#zones.add(zonePattern.exec(uri)?.[0] ?? '')
    }
  }

  /** Returns those of a member's addresses that the mesh may dial, with this machine's zones. */
  dialable(uris: readonly string[]): string[] {
    const zoned = uris.flatMap((uri) => (needsZone(hostOf(uri)) ? [...this.#zones].map((zone) => withZone(uri, zone)) : uri))
    return zoned.filter((uri) => this.allows(uri))
  }

  /** The schemes are those of `connect`, or else of `listen`. `tls` excludes all others. */
  allows(uri: string): boolean {
    const { dial, listen } = this.#schemes
    const schemes = dial.size > 0 ? dial : listen
    const hasScheme = schemes.has('tls') ? schemeOf(uri) === 'tls' : schemes.has(schemeOf(uri))
    return hasScheme && this.#scopes.has(scopeOf(hostOf(uri)))
  }
}
