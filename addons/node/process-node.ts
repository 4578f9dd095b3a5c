/**
 * Extends a node for Node.js, so that it serves clients, and the timeout error of `ready` says why a
 * host cannot be reached.
 */
import type { AnyEvents, EventMap } from '../../lib/host/bus/bus.js'
import { printable } from '../../lib/base/errors.js'
import { closedAtOnce } from '../../lib/base/connection-failures.js'
import { clientServerOf } from './clients.js'
import { GossipNode } from './node.js'
import type { NodeOptions } from './options.js'
import type { Platform } from './platform.js'

export class ProcessNode<E extends EventMap<E> = AnyEvents> extends GossipNode<E> {
  /** @internal */
  constructor(options: NodeOptions, platform: Platform) {
    super(options, platform)
    this.listening.serveClients(clientServerOf(this, this.store, platform, options.random))
  }

  /** @internal */
  protected override whyUnlinked(lastFailure: Error | undefined): string {
    const reasons = this.store.doubts().flatMap(({ host }) => this.reasonOf(host) ?? [])
    return reasons.length === 0 ? super.whyUnlinked(lastFailure) : ` ${reasons.join(' ')}`
  }

  private reasonOf(hostOrUri: string): string | null {
    const error = this.links.failureOf(hostOrUri)
    if (error === undefined) return null
    return `No link to ${printable(hostOrUri)}: ${(error ?? closedAtOnce()).message}`
  }
}
