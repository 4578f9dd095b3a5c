/**
 * Drives a `Dial` step by step, and records its actions as text instead of performing them.
 */
import type { DialAction, DialInput } from '../../../addons/dial/actions.js'
import { Dial, type DialOptions } from '../../../addons/dial/dial.js'
import type { Link, LinkEnd, LinkMessage } from '../../../addons/dial/link.js'
import type { DialAttempt } from '../../../addons/dial/target.js'
import { withLimits, type Limits } from '../../../lib/base/limits.js'

/** A `Dial` with a short method for each common input. It passes all actions to `onAction`. */
class DrivenDial extends Dial {
  #now = 0

  constructor(options: DialOptions, private readonly onAction: (action: DialAction) => void) {
    super(options)
  }

  /** Handles an input; by default at the time of the previous one. */
  input(input: DialInput, now = this.#now): DialAction[] {
    this.#now = now
    const actions = this.handle(input, now)
    for (const action of actions) this.onAction(action)
    return actions
  }

  connect(uris: readonly string[], now: number): void {
    this.input({ type: 'connect', uris }, now)
  }

  keep(host: string, isKept: boolean, now: number): void {
    this.input({ type: 'keep', host, isKept }, now)
  }

  disconnect(hostOrUri: string, now: number): void {
    this.input({ type: 'disconnect', hostOrUri }, now)
  }

  /** Returns the link of an inbound connection, or the limit that refuses it. */
  accept(address: string | null, now: number): Link | string {
    const [action] = this.input({ type: 'accepted', connection: null, address }, now)
    return action?.type === 'open' ? action.link : action?.type === 'refuse' ? action.limit : 'no action'
  }

  failed(attempt: DialAttempt, error: Error | null, now: number): void {
    this.input({ type: 'dialFailed', attempt, error }, now)
  }

  hear(link: Link, message: LinkMessage, now: number): void {
    this.input({ type: 'message', link, message }, now)
  }

  answered(link: Link, now: number): void {
    this.input({ type: 'probeAnswered', link }, now)
  }

  silence(link: Link, isSilent: boolean, now: number): void {
    this.input({ type: 'silence', link, isSilent }, now)
  }

  tick(now: number): void {
    this.input({ type: 'tick' }, now)
  }
}

/** Describes an action; null for those that only dispose of a new connection. */
function textOf(action: DialAction): string | null {
  switch (action.type) {
    case 'dial':
      return `dial ${action.attempt.uri}`
    case 'abortDial':
      return `hang up ${action.attempt.uri}`
    case 'send':
      return `say ${action.link.number}: ${action.message.choice}${action.message.keeps ? ' kept' : ''}`
    case 'probe':
      return `probe ${action.link.number}`
    case 'close':
      return `close ${action.link.number}: ${action.reason}`
    case 'expect':
    case 'forget':
      return `${action.type} ${action.hostOrUri}`
    case 'connected':
      return `connect ${action.host} by ${action.link.number}, ${action.how}`
    case 'disconnected':
      return `disconnect ${action.host}`
    case 'backoff':
      return `back off from ${action.hostOrUri}: ${Math.round(action.waitMs)} ms, ${action.failures}`
    case 'open':
    case 'refuse':
    case 'destroy':
      return null
  }
}

export class Record {
  readonly dial: DrivenDial
  /** All dials that were started. */
  readonly calls: DialAttempt[] = []
  /** All outbound links. */
  readonly links: Link[] = []
  readonly #texts: string[] = []

  constructor(host: string, bounds: Partial<Limits> = {}, random: () => number = () => 0.999) {
    this.dial = new DrivenDial({ host, limits: withLimits(bounds), random }, (action) => {
      if (action.type === 'dial') this.calls.push(action.attempt)
      const text = textOf(action)
      if (text !== null) this.#texts.push(text)
    })
  }

  /** Returns the actions since the last call. */
  done(): string[] {
    return this.#texts.splice(0)
  }

  /** Accepts an inbound connection. Throws if it is refused. */
  accept(address: string | null = null, now = 0): Link {
    const link = this.dial.accept(address, now)
    if (typeof link === 'string') throw new Error(`refused: ${link}`)
    return link
  }

  /** Lets the last dial succeed, at one of its resolved addresses. */
  dialled(resolved: string | null = null): Link {
    const [action] = this.dial.input({ type: 'dialled', attempt: this.#lastAttempt, connection: null, resolved })
    if (action?.type !== 'open') throw new Error('nothing was dialled')
    this.links.push(action.link)
    return action.link
  }

  /** Returns those of these resolved addresses that the last dial should try. */
  resolvedToTry(resolvedUris: readonly string[]): readonly string[] {
    return this.dial.resolvedToTry(this.#lastAttempt, resolvedUris)
  }

  /** Reports that the last dial had no address to try. */
  skip(now: number): void {
    this.dial.input({ type: 'dialSkipped', attempt: this.#lastAttempt }, now)
  }

  /** Delivers a node's hello. */
  meet(link: Link, host: string, now: number, life = 'life1'): void {
    this.dial.input({ type: 'hello', link, peer: { host, life, isNode: true } }, now)
  }

  end(link: Link, now: number, end: Partial<LinkEnd> = {}): void {
    this.dial.input({ type: 'ended', link, end: { error: null, left: false, mirrored: false, ...end } }, now)
  }

  get #lastAttempt(): DialAttempt {
    const attempt = this.calls.at(-1)
    if (attempt === undefined) throw new Error('nothing was dialled')
    return attempt
  }
}
