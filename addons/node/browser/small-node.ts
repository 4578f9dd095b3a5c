/**
 * Implements the small node for web pages, which only dials. It keeps one link to each address, and
 * redials when that link is lost.
 *
 * `GossipNode` also listens, detects addresses that lead to the same host, and carries packets and
 * questions.
 */
import { asyncDispose } from '../../../lib/base/dispose.js'
import { checkWait, type ReadyOptions } from '../../../lib/base/abort.js'
import type { Schema } from '../../../lib/base/schema.js'
import { warnOfCallback } from '../../../lib/base/warn.js'
import type { Core } from '../../../lib/host/core/core.js'
import type { CloseOptions } from '../../../lib/host/core/options.js'
import { noteWait } from '../../../lib/host/core/use.js'
import type { PeerWait, PeerWaits } from '../../../lib/host/waits/peer-waits.js'
import { doubtsOf, missesNamedHost, nodeWaitsOf } from '../../../lib/host/waits/ready.js'
import { textOf } from '../../../lib/host/waits/why-waiting.js'
import { withoutUserAndQuery } from '../../../lib/base/redact-address.js'
import { Emitter } from '../../../lib/base/emitter.js'
import type { Events } from '../../../lib/base/emitter.js'
import { EventNameCheck } from '../../../lib/base/event-name-check.js'
import { closedError, GossipError, type SessionError } from '../../../lib/base/errors.js'
import { warnOfDial } from '../../../lib/base/failure-warnings.js'
import type { BasicStore } from '../../../lib/host/store/basic-store.js'
import type { Dial } from '../links/redial.js'
import { RedialledLink } from '../links/redialled-link.js'

/** The events of a small node. In every listener, `this` is the node. */
export type SmallNodeEvents = Events & {
  /** A link to a host is open at this address. */
  connect: [host: string, uri: string]
  /**
   * A link was lost, and its address will be redialled. `error` is null if the host closed the
   * link, or its connection just ended.
   */
  disconnect: [host: string, error: SessionError | null]
  /** An address did not answer, or its link was lost. It is redialled in `waitMs`. */
  backoff: [uri: string, wait: { waitMs: number; failures: number; error: SessionError | null }]
}

const smallNodeEvents = /* @__PURE__ */ new EventNameCheck<SmallNodeEvents, SmallNode>(
  'a node',
  {
    connect: 'news',
    disconnect: 'ownRule',
    backoff: ({ host, core }, uri, { error, failures }) => {
      const subject = `${host} has no link to ${uri}`
      warnOfDial(error, failures, { host: core, subject, hint: 'listen to the event backoff' })
    },
    error: 'ownRule'
  },
  'The events about data, such as "change", are on node.store.'
)

/** The end of the message of this node's `ERR_CLOSED` errors. */
const unchanged = 'nothing was changed'

/** A node that only dials. Create it with `createNode` of `pull-gossip/browser`. */
export class SmallNode<S extends Schema = Schema> extends Emitter<SmallNodeEvents> {
  /** @internal */
  protected override readonly eventNames = smallNodeEvents
  readonly host: string
  /** @internal */
  readonly core: Core
  /** @internal The status of `keepNode`. It is no listener, because perhaps nothing shows it. */
  watch: { backoff(error: SessionError | null): void; isShown(): boolean } | null = null
  private readonly kept = new Map<string, RedialledLink>()
  /** The pending calls of `ready`. */
  private readonly waiters: PeerWaits<PeerWait<true>>

  /**
   * `address` validates and completes an address. `onWake` subscribes to hints that the network is
   * back.
   *
   * @internal
   */
  constructor(
    /** The store that this node replicates. */
    readonly store: BasicStore<S>,
    private readonly address: (given: unknown) => string,
    private readonly dial: Dial,
    onWake: (wake: () => void) => () => void
  ) {
    super()
    this.core = store.core
    this.host = store.host
    this.waiters = nodeWaitsOf(this.core)
    const stopWaking = onWake(() => {
      for (const { redial } of this.kept.values()) redial.hurry()
    })
    this.core.attach({
      reviewSync: () => this.waiters.review(),
      close: () => {
        stopWaking()
        this.waiters.rejectAll(closedError(this.host, unchanged))
      }
    })
  }

  /** @internal Why the sync with one of the addresses does not advance; null unless one is stalled. */
  get stall(): GossipError | null {
    return [...this.kept.values()].map(({ redial }) => redial.stall).find((stall) => stall !== null) ?? null
  }

  /**
   * Stays connected to the host at each address.
   *
   * @throws GossipError `ERR_OPTION` for an invalid address, `ERR_CLOSED`.
   */
  connect(address: string | readonly string[]): void {
    const uris = [address].flat().map((one) => this.address(one))
    this.core.checkOpen(unchanged)
    for (const uri of uris) {
      if (this.kept.has(uri)) continue
      const shown = withoutUserAndQuery(uri)
      const link = new RedialledLink(this.core, uri, {
        dial: this.dial,
        wait: (wait) => this.onBackoff(shown, wait),
        onConnect: (host) => this.emit('connect', host, shown),
        onEnd: (_, host, error) => host !== undefined && this.emit('disconnect', host, error)
      })
      this.kept.set(uri, link)
      link.begin()
    }
  }

  /**
   * Closes the link to an address, and stops dialling it.
   *
   * @throws GossipError `ERR_OPTION` for an invalid address.
   */
  disconnect(address: string): void {
    const uri = this.address(address)
    // Events show an address without its token.
    const uris = this.kept.has(uri) ? [uri] : [...this.kept.keys()].filter((one) => withoutUserAndQuery(one) === uri)
    for (const one of uris) {
      const kept = this.kept.get(one)
      if (kept === undefined) continue
      this.kept.delete(one)
      // A host that has answered, and is gone, may have been the only one for the latest writes.
      if (this.core.replica.sessions.absent.get(kept.whom) != null) this.core.lostWrites.disconnecting(kept.whom)
      kept.stop()
    }
  }

  /**
   * Resolves once the node is in sync with all dialled and expected hosts. Rejects with
   * `ERR_TIMEOUT` after `timeoutMs` (default: never), whose `cause` is why the last link failed, or
   * with `ERR_CLOSED` if the node closes first.
   */
  async ready(options: ReadyOptions = {}): Promise<void> {
    checkWait(options, 'ready')
    const { core } = this
    const { timeoutMs } = options
    core.checkOpen(unchanged)
    noteWait(core)
    const explain = (): string => textOf(doubtsOf(core))
    const timeoutError = (): Error => {
      const failed = [...this.kept.values()].find(({ redial }) =>
        redial.link?.session.synced !== true && redial.lastError !== null
      )?.redial
      const why = failed === undefined ? '' : ` The last try at ${withoutUserAndQuery(failed.uri)}: ${failed.lastError?.message}`
      const problem = `The node was not ready within ${timeoutMs} ms, and keeps trying. ${explain()}`
      return new GossipError('ERR_TIMEOUT', problem + why, { cause: failed?.lastError })
    }
    await this.waiters.until(
      { check: () => core.isInSync, explain, timeoutError, isStuck: () => missesNamedHost(core) },
      options
    )
  }

  /**
   * Sends the remaining writes and a bye on every link. If the writes need it, a dial is finished
   * first. It waits and rejects like a store's `close`. With `leave`, peers stop expecting this host. The
   * store can still be read.
   */
  close(options: CloseOptions = {}): Promise<void> {
    warnOfCallback('close', arguments)
    return this.core.close(options)
  }

  /** Calls `close`, for `await using`. */
  [asyncDispose](): Promise<void> {
    return this.close()
  }

  /** @internal */
  override isHeard(event: keyof SmallNodeEvents): boolean {
    return this.hasListeners(event) || this.watch?.isShown() === true
  }

  private onBackoff(uri: string, wait: SmallNodeEvents['backoff'][1]): void {
    this.watch?.backoff(wait.error)
    this.emit('backoff', uri, wait)
  }
}
