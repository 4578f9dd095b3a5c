/**
 * Extends a node for Node.js, so that it says why a host cannot be reached. The reasons appear in
 * the timeout error of `ready`, and in process warnings.
 */
import type { AnyEvents, EventMap } from '../host/bus/bus.js'
import { GossipError, isGossipError } from '../base/errors.js'
import { BoundedMap } from '../base/bounded-map.js'
import { clientServerOf } from './clients.js'
import type { NodeEvents } from './events.js'
import { LinkWarnings } from './links/link-warnings.js'
import { GossipNode } from './node.js'
import type { NodeOptions, Platform } from './options.js'

export class ProcessNode<E extends EventMap<E> = AnyEvents> extends GossipNode<E> {
  /** The last dial error of each host or address that has no link. */
  private readonly failures: BoundedMap<string, Error>
  private readonly warnings: LinkWarnings

  /** @internal */
  constructor(options: NodeOptions, platform: Platform) {
    super(options, platform)
    // The map needs a bound. An entry is removed when its host connects, but hosts behind a DNS
    // name may go away for good.
    this.failures = new BoundedMap(2 * this.core.limits.outboundMax)
    this.warnings = new LinkWarnings(this.host, platform)
    this.listening.clients = clientServerOf(this, this.store, platform, options.random)
  }

  override async ready(options: { timeoutMs?: number | undefined } = {}): Promise<void> {
    try {
      await super.ready(options)
    } catch (error) {
      if (!isGossipError(error) || error.code !== 'ERR_TIMEOUT') throw error
      const reasons = this.store.doubts().flatMap(({ host }) => this.reasonOf(host) ?? [])
      throw new GossipError('ERR_TIMEOUT', [error.message.replace(/^ERR_TIMEOUT: /, ''), ...reasons].join(' '))
    }
  }

  /**
   * @internal Records dial errors, and warns. The base constructor already dials, but dials fail
   * asynchronously. So the fields of this class are set before the first event.
   */
  override emit<Event extends keyof NodeEvents>(event: Event, ...args: NodeEvents[Event]): void {
    if (event === 'connect' || event === 'reconnect') {
      for (const hostOrUri of args) this.failures.delete(String(hostOrUri))
    }
    if (event === 'backoff') this.onBackoff(...args as NodeEvents['backoff'])
    if (event === 'refused') this.warnings.onRefused(this.hasListeners('refused'), ...args as NodeEvents['refused'])
    super.emit(event, ...args)
  }

  private onBackoff(hostOrUri: string, wait: NodeEvents['backoff'][1]): void {
    if (wait.error !== null) this.failures.set(hostOrUri, wait.error)
    this.warnings.onBackoff(hostOrUri, wait, this.hasListeners('backoff'))
  }

  private reasonOf(hostOrUri: string): string | null {
    const error = this.failures.get(hostOrUri)
    return error === undefined ? null : `No link to ${hostOrUri}: ${error.message}`
  }
}
