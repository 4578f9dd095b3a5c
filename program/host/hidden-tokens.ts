/**
 * Hides tokens and passwords of dialled addresses from the log, the page, `health` and metrics.
 *
 * The node gets the address with `***` in their place. Only the transport gets the real address.
 */
import { withoutSecrets } from '../../lib/transport/address-secrets.js'
import type { Transport } from '../../lib/transport/transport.js'

export class HiddenTokens {
  private readonly real = new Map<string, string>()

  /**
   * Returns the masked address for the node. Addresses that differ only in secrets stay different.
   */
  hide(address: string): string {
    const shown = withoutSecrets(address)
    if (shown === address) return address
    let one = shown
    while ((this.real.get(one) ?? address) !== address) one += '*'
    this.real.set(one, address)
    return one
  }

  /** Wraps a transport so that it dials the real addresses. */
  over(transport: Transport): Transport {
    return { ...transport, connect: (uri, signal) => transport.connect(this.real.get(uri) ?? uri, signal) }
  }
}
