/**
 * Reads the addresses of this machine, and the zones of link-local IPv6 addresses.
 *
 * A zone, as `%eth0` in `fe80::1%eth0`, names an interface. It means nothing on another machine.
 */
import { networkInterfaces } from 'node:os'

/** Returns the IP addresses of each interface that is up; none if the system hides them. */
export function interfaceAddresses(): string[][] {
  try {
    return Object.values(networkInterfaces()).map((all = []) => all.map(({ address }) => address))
  } catch {
    // Android and some sandboxes forbid the call.
    return []
  }
}

export function needsZone(address: string): boolean {
  return /^fe[89ab][\da-f]:/i.test(address)
}

/** Returns the zone of an address with its `%`, or an empty text. */
export function zoneOf(address: string): string {
  return /%.*$/.exec(address)?.[0] ?? ''
}

export function withoutZone(address: string): string {
  return address.replace(/%.*$/, '')
}
