/**
 * Reads `--trust-proxy`: the addresses whose `X-Forwarded-For` a pub believes.
 */
import { BlockList, isIP } from 'node:net'
import { withoutBrackets } from '../../lib/transport/ip.js'
import { exits, Failure } from '../common/exit-codes.js'

export class TrustedProxies {
  readonly #ranges = new BlockList()

  /** @throws Failure for a text that is neither an IP address nor a range. */
  constructor(given: readonly string[]) {
    for (const text of given.flatMap((one) => one.split(/\s+/))) {
      for (const range of text.toLowerCase() === 'localhost' ? ['127.0.0.1', '::1'] : [text]) this.#add(range)
    }
  }

  has(address: string): boolean {
    return isIP(address) !== 0 && this.#ranges.check(address, familyOf(address))
  }

  #add(range: string): void {
    const [, first = '', prefix] = /^([^/]*)(?:\/(\d+))?$/.exec(range) ?? []
    const address = withoutBrackets(first)
    const bitsMax = isIP(address) === 6 ? 128 : 32
    const bits = Number(prefix ?? bitsMax)
    if (isIP(address) === 0 || bits > bitsMax) {
      const forms = "the proxy's IP address without a port, like 10.0.0.5, or a range, like 10.0.0.0/8"
      throw new Failure(`--trust-proxy takes ${forms}; not "${range}".`, exits.usage)
    }
    if (bits === 0)
      throw new Failure(`--trust-proxy ${range} would let each member choose its address: name the proxy's network.`, exits.usage)
    this.#ranges.addSubnet(address, bits, familyOf(address))
  }
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIP(address) === 6 ? 'ipv6' : 'ipv4'
}
