/**
 * Keeps a host connected to one peer, for a `SmallNode` or for `stayConnected`. `Redial` does the
 * dialling. This adds what the host's waits need:
 *
 * 1. The peer is expected from the start: under the link's `id` until a host has answered, and then
 *    under that host's name. So `ready` and `settled` wait across redials, and a lost write is reported.
 *    With `expected: false`, the link neither expects nor forgets anybody.
 * 2. The host's `close` stops the dialling, after a last dial if the peer lacks local writes.
 */
import { fewFeature } from '../../../lib/base/few-connections.js'
import type { Core } from '../../../lib/host/core/core.js'
import { sessionOptions, type StreamOptions } from '../../../lib/host/core/options.js'
import type { CoreSubscriber } from '../../../lib/host/core/subscriber.js'
import { useWatcher } from '../../../lib/host/core/use.js'
import { needsLastDial } from '../../../lib/host/waits/graceful-close.js'
import type { Session } from '../../../lib/protocol/sync/session.js'
import { Redial, type DialledLink, type RedialOwner } from './redial.js'
import { probe } from '../browser/link-probe.js'
import { beginLink } from '../../../lib/host/core/streams.js'

type SessionLink = DialledLink & { readonly session: Session }

export type LinkOwner = Pick<RedialOwner<SessionLink>, 'dial' | 'pipe' | 'wait'> & {
  readonly options?: Omit<StreamOptions, 'id' | 'onEnd'>
  /** Whether `dial` may return a socket that is still connecting. Its silence then ends it only after `helloMs`. */
  readonly canBeOpening?: boolean
  onConnect?(host: string): void
  /** Explains a session that has ended before any frame arrived. With null, `error` stays. */
  causeOfNoFrame?(stream: object, error: Error | null): Error | null
  /** A session has ended. `host` is undefined unless `onConnect` was called for it. */
  onEnd(stream: object, host: string | undefined, error: Error | null): void
}

export class RedialledLink {
  readonly redial: Redial<SessionLink>
  #whom: string
  readonly #expects: boolean
  /** The latest session that `onConnect` was called for. */
  #greeted: Session | undefined
  /** When the hello of that session came, if it said `few`. */
  #fewAt: number | null = null
  readonly #subscriber: CoreSubscriber
  readonly #detach: () => void

  constructor(private readonly core: Core, private readonly id: string, private readonly owner: LinkOwner) {
    this.#whom = id
    this.#expects = owner.options?.expected !== false
    this.redial = new Redial(id, {
      ...owner,
      time: core.time,
      limits: core.limits,
      open: (onEnd) => this.#open(onEnd),
      wait: (wait) => {
        if (wait.error !== null) core.lastFailure.note(wait.error, id)
        owner.wait(wait)
      }
    })
    this.#subscriber = {
      notify: (event, ..._) => {
        if (event === 'connect') this.#onConnect()
      },
      ...useWatcher(core, () => this.redial.noteUse()),
      keeps: (whom) => whom === this.#whom && this.#expects,
      isReceiveOnly: owner.options?.send === false,
      close: () => this.#finish()
    }
    this.#detach = core.attach(this.#subscriber)
  }

  /** The host that is expected, or the `id` until one has answered. */
  get whom(): string {
    return this.#whom
  }

  begin(): void {
    this.redial.begin()
    // This comes last, because it may emit `incoherent`, and a listener may then close the host.
    if (this.#expects) this.core.expectPeer(this.id)
  }

  /** Closes the link, stops dialling, and stops expecting the peer. Call it only once. */
  stop(): void {
    this.#detach()
    this.redial.stop()
    this.redial.link?.session.close()
    this.#forget(this.#whom)
  }

  #finish(): void {
    const { redial, core: { replica, gracefulClose } } = this
    let isUnderWay = redial.link === null && needsLastDial(replica, this.#whom, redial.isDialling)
    if (!isUnderWay) redial.stop()
    else {
      void redial.finish().then(() => {
        isUnderWay = false
        gracefulClose?.review()
      })
    }
    gracefulClose?.waitForDials({
      isUnderWay: () => isUnderWay,
      failureOf: (whom) => (whom === this.#whom ? redial.lastError : undefined),
      stop: () => redial.stop()
    })
  }

  #open(onEnd: (error: Error | null) => void): SessionLink {
    const { core, core: { time }, id, owner } = this
    const options = { ...sessionOptions({ ...owner.options, id, expected: false }), role: () => 'dials' as const }
    const { session, stream } = beginLink(core, options, {
      onEnd: (error) => {
        const { peer } = session
        // An `id` may be the peer's own name, which the close must still wait for.
        if (peer !== null && peer.host !== id && !this.#isShared(id)) core.gracefulClose?.forget(id)
        owner.onEnd(stream, session.isHidden ? undefined : peer?.host, error)
        onEnd((session.counts.framesIn === 0 ? owner.causeOfNoFrame?.(stream, error) : null) ?? error)
      }
    })
    return {
      session,
      stream,
      isLost: () => session.heartbeat.isLost && (session.peer !== null || owner.canBeOpening !== true),
      hasAdvanced: () => (session.peer === null ? null : session.synced || session.counts.hasCarried),
      fewAt: () => (session === this.#greeted ? this.#fewAt : null),
      probe: () => {
        session.tick(time.now())
        if (session.state === 'open' && !session.heartbeat.isLost) probe(session, time)
      },
      end: () => session.end(null)
    }
  }

  /** Call when any peer has identified itself. */
  #onConnect(): void {
    const session = this.redial.link?.session
    if (session?.peer == null || session.isHidden || session === this.#greeted) return
    const [before, { host }] = [this.#whom, session.peer]
    this.#greeted = session
    this.#fewAt = session.peer.greeting.features.has(fewFeature) ? this.core.time.now() : null
    this.#whom = host
    if (this.#expects) this.core.expectPeer(host)
    if (before !== host) this.#forget(before)
    this.owner.onConnect?.(host)
  }

  #forget(whom: string): void {
    if (this.#expects && !this.#isShared(whom)) this.core.forgetPeer(whom)
  }

  /** Whether another link, or the node, waits for this host or `id`. */
  #isShared(whom: string): boolean {
    return this.core.keepersOf(whom).some((keeper) => keeper !== this.#subscriber)
  }
}
