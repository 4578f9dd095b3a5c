/**
 * Finds the transport for an address, and validates addresses and connections.
 */
import { hasCalls } from '../../../lib/base/option-rules.js'
import { misuse, shown } from '../../../lib/base/errors.js'
import { shownAddress } from '../../../lib/base/redact-address.js'
import type { Time } from '../../../lib/base/time.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { race } from '../../../lib/transport/happy-eyeballs.js'
import type { OwnTransport, Transport } from '../../../lib/transport/transport.js'
import { isBlank } from './address-lists.js'
import type { AddressUse, Platform } from '../platform.js'

export class Transports {
  /** Whether the node listens without a guard. */
  isLocalOnly = false
  private readonly byScheme: Map<string, Transport>

  /** @throws GossipError `ERR_OPTION` for an invalid transport, or another host's certificate. */
  constructor(
    private readonly platform: Pick<Platform, 'transports' | 'address'>,
    given: Readonly<Record<string, OwnTransport>>,
    host: string,
    private readonly time: Time | undefined,
    /** Throws if the node must not listen at this address. Returns true if the node has no guard. */
    private readonly checkListener?: (uri: string, transport: Transport) => boolean | void
  ) {
    this.byScheme = new Map(Object.entries({ ...platform.transports(), ...given as Record<string, Transport> }))
    for (const [scheme, transport] of this.byScheme) {
      if (!hasCalls(transport, ['listen', 'connect'])) throw misuse(`the transport for "${scheme}" must have listen and connect`)
      if (transport.host !== undefined && transport.host !== host) {
        throw misuse(`the certificate for ${scheme}:// is of the host ${shown(transport.host)}, not of ${shown(host)}`)
      }
    }
  }

  /**
   * Returns the transport for an address.
   *
   * @throws GossipError `ERR_OPTION` if there is none, or if the address is invalid.
   */
  of(uri: string): Transport {
    const transport = this.byScheme.get(schemeOf(uri))
    if (transport === undefined) {
      const schemes = [...this.byScheme.keys()].map((one) => `${one}://`).join(', ')
      throw misuse(`an address must begin with one of ${schemes}, not ${shownAddress(uri)}`)
    }
    transport.check?.(uri)
    return transport
  }

  /**
   * Returns the full form of an address that the user gave.
   *
   * @throws GossipError `ERR_OPTION` if the address is invalid, or has no transport.
   */
  read(given: unknown, use: AddressUse): string {
    const uri = this.platform.address(given, use)
    const transport = this.of(uri)
    if (use === 'listen') this.isLocalOnly = this.checkListener?.(uri, transport) === true
    return uri
  }

  /** Like `read`, for one address or an array that is not empty. */
  readAll(given: unknown, use: AddressUse): string[] {
    const all: unknown[] = !Array.isArray(given) ? [given] : isBlank(given) ? given : given.filter((one) => !isBlank(one))
    if (all.length === 0) throw misuse('the array of addresses is empty: give one like "tcp://10.0.0.7:4000"')
    return all.map((one) => this.read(one, use))
  }

  /** Like `read`, but returns an invalid address unchanged. */
  normalize(text: string): string {
    try {
      return this.read(text, 'dial')
    } catch {
      return text
    }
  }

  /**
   * Rewrites the addresses that a peer advertised, so that this node can dial them. For example,
   * `0.0.0.0` becomes the IP address of the peer's connection.
   */
  reachable(advertised: readonly string[], connection: Connection | undefined): string[] {
    return advertised.flatMap((uri) => {
      try {
        return [connection === undefined ? uri : this.of(uri).reach?.(uri, connection) ?? uri]
      } catch {
        // The peer may have transports that this node lacks.
        return []
      }
    })
  }

  /** Whether a resolved address now leads straight to this node's listener at the address `listener`. */
  leadsTo(resolved: string, listener: string): boolean {
    const scheme = schemeOf(listener)
    return scheme === schemeOf(resolved) && (this.byScheme.get(scheme)?.leadsTo?.(resolved, listener) ?? resolved === listener)
  }

  /** Dials an address. `choose` picks among the resolved ones. If it picks none, gives null. */
  async dial(
    uri: string,
    signal: AbortSignal,
    choose: (resolvedUris: readonly string[]) => readonly string[]
  ): Promise<{ connection: Connection; resolved: string | null } | null> {
    const transport = this.of(uri)
    const connect = async (resolved: string, stop: AbortSignal): Promise<Connection> =>
      connectionOf(await transport.connect(resolved, stop))
    const all = await transport.places?.(uri, signal)
    if (all === undefined) return { connection: await connect(uri, signal), resolved: null }
    const resolvedUris = choose(all)
    return resolvedUris.length === 0 ? null : race(resolvedUris, connect, signal, this.time)
  }
}

function schemeOf(uri: string): string {
  return /^([a-z][a-z0-9+.-]*):\/\//.exec(uri)?.[1] ?? ''
}

/**
 * Validates a connection from a transport. A plain duplex gets a `destroy` that aborts its source.
 *
 * @throws GossipError `ERR_OPTION`
 */
export function connectionOf(made: Connection): Connection {
  if (!hasCalls(made, ['source', 'sink'])) throw misuse('a connection of a transport has a source and a sink')
  if (hasCalls(made, ['destroy'])) return made
  return Object.assign(made, { destroy: (error?: Error) => made.source(error ?? true, () => {}) })
}
