/**
 * Writes the log of a host: its addresses, its links, and why links fail.
 *
 * The reason of a failure is logged once, not at every retry. The last line lists the peers
 * connected at the end.
 */
import { authorsOf, hasEndedByClock, journalOf, whyNewAuthor } from '../../lib/host/core/inspect.js'
import { isGossipError } from '../../lib/base/errors.js'
import { remedyOf } from '../../addons/journal/error-remedies.js'
import type { BusStream } from '../../lib/host/bus/stream.js'
import type { GossipNode } from '../../addons/node/node.js'
import { reasonsMax, steadyMs } from '../common/limits.js'
import { BaseLog } from './base-log.js'
import { LostBusEvents, type Loss } from './lost-bus-events.js'
import type { Identity } from '../../lib/protocol/signed/identity.js'
import { ObstacleLog } from './obstacle-log.js'
import { reasonOf, withHint } from '../common/link-failure.js'
import { refusalsOf } from '../common/refusal-advice.js'
import type { DepartedAuthors } from '../http/state/departed-authors.js'
import type { Terminal } from '../common/terminal.js'
import { figure, moment } from '../common/text.js'

export class HostLog extends BaseLog {
  private hasMet = false
  /** The last logged state of coherence. */
  private coherent: boolean
  private cancelTimer: (() => void) | null = null
  /** The refusals logged since the host was last coherent. */
  private readonly refusals = new Set<string>()
  private losses: LostBusEvents | null = null

  constructor(
    private readonly node: GossipNode,
    terminal: Terminal,
    /** Suppresses lines about links. */
    private readonly quiet: boolean,
    /** Whether the follow file blocks an identity. */
    isBlocked: (identity: Identity) => boolean = () => false
  ) {
    super(terminal, `the host "${node.host}"`)
    this.coherent = node.store.coherent
    this.logNewAuthor()
    this.logState()
    if (quiet) return
    this.logLinks()
    this.logMembers()
    new ObstacleLog(node, isBlocked, (...line) => this.ending || this.say(...line)).start()
  }

  /** Logs once that departed authors take more than half of the store. */
  noteDeparted({ isAlarming, authors, bytes }: DepartedAuthors): void {
    if (!isAlarming) return
    const held = this.node.store.statistics().bytes
    this.once(
      'departed authors',
      '',
      'departed',
      { authors, bytes, held },
      `departed authors (${figure(authors)}) take ${Math.round(100 * bytes / held)} % of what this host holds. ` +
        'Give hosts a stable name and a journal, let names expire, and use pull-gossip/client in pages'
    )
  }

  /** Starts to log lost bus events. */
  noteLosses(stream: BusStream): void {
    const say = (event: string, loss: Loss, what: string): void => {
      const { events, hosts } = loss
      const subject = `${figure(events)} ${events === 1 ? 'event' : 'events'} of ${listed(hosts)}`
      this.say(
        event,
        loss,
        `${subject} ${what}. Hosts keep bufferMax events, each for bufferMs: raise these limits if that is too few`
      )
    }
    this.losses = new LostBusEvents(
      this.node,
      stream,
      (loss) => say('missed', loss, 'never came here, and no host keeps them any more'),
      (loss) => say('dropped', loss, 'are no longer kept here, and absent hosts may lack them')
    )
  }

  /** Logs the last line. Links that end after this are not logged, because the host is stopping. */
  end(): void {
    this.losses?.flush()
    const connected = this.node.peers().filter((peer) => peer.connected).map(({ host }) => host)
    const missed = this.node.store.doubts().filter(({ why }) => why === 'disconnected').map(({ host }) => host)
    this.ending = true
    this.cancelTimer?.()
    if (this.quiet) return
    const met = connected.length > 0
      ? `connected to ${listed(connected)}`
      : this.hasMet
      ? 'connected to no host'
      : 'no other host was met'
    const lacks = missed.length === 0 ? '' : `; ${listed(missed)} ${missed.length === 1 ? 'is' : 'are'} missing`
    this.say('end', { connected, missed }, `${this.node.host} ends: ${met}${lacks}`)
  }

  /**
   * Logs if the journal made this host start as a new author. Runs before any link, so all changes
   * are from the journal.
   */
  private logNewAuthor(): void {
    const { host, core } = this.node
    const [why, { own }] = [whyNewAuthor(core), authorsOf(core)]
    if (why === null) return
    this.say(
      'new-author',
      { author: own.id, why, hint: budgetHint },
      `${host} begins as the new author ${own.id}: ${why}. Values are kept. ${budgetHint}`
    )
  }

  private logState(): void {
    const { node } = this
    const { store } = node
    node.on('listening', (uri) => this.say('listening', { uri }, `${node.host} listens at ${uri}`))
    node.on('meshProblem', (problem, why) => this.say('mesh', { problem, why }, why))
    store.on('unwritable', ({ message }) => (
      this.say(
        'unwritable',
        { why: message },
        `writes are refused until the journal can be written: ${message}${remedyOf(message)}`
      )
    ))
    store.on('filling', ({ message, ...figures }) => this.say('filling', { ...figures, why: message }, message))
    store.on('clock', ({ aheadMs, message }) => this.say('clock', { aheadMs, why: message }, message))
    store.on('writable', () => this.say('writable', {}, 'the journal can be written again'))
    store.on('life', ({ author, before }) => {
      const why = hasEndedByClock(node.core, before)
        ? 'its clock was ahead, so names expired too early, and the clock has now been corrected'
        : `peers hold changes of ${before} that the journal lacks. ${budgetHint}`
      this.say('life', { author, before }, `continues as the new author ${author}: ${why}`)
    })
    // A listener would accept the loss of a host without a journal, which must exit with 1.
    if (journalOf(node.core) !== null)
      store.on('undelivered', (hosts) => {
        // A failing journal gets one more attempt after this event.
        const isKept = journalOf(node.core)?.failure === null
        const fate = isKept
          ? 'The journal has it: start this host again before you remove its folder'
          : 'What no other host has is lost'
        this.say(
          'undelivered',
          { hosts },
          `${listed(hosts)} ${hosts.length === 1 ? 'has' : 'have'} not confirmed all that was written here. ${fate}`
        )
      })
    store.on('impostor', ({ author, peer }) => {
      this.once(
        peer.host,
        author,
        'impostor',
        { author, peer: peer.host },
        `${peer.host} sends changes under this host's name (${author}) that this host never made: ` +
          `a copy of this host may run; start it with an empty folder`
      )
    })
    // The node reports a GossipError itself, with the address. Other errors are unexpected, but
    // must not end the host.
    store.on('error', (error) => {
      if (!isGossipError(error)) this.fault('an unexpected error occurred', error)
    })
  }

  private logLinks(): void {
    const { node } = this
    const logLink = (event: 'connect' | 'reconnect', host: string, uri: string | null): void => {
      for (const target of [host, uri ?? host]) this.reasons.delete(target)
      this.say(event, { host, uri }, `connected to ${host}${event === 'connect' ? '' : ' again'}`)
    }
    const arrived = (event: 'connect' | 'reconnect', host: string, uri: string | null): void => {
      this.hasMet = true
      // A host that refused the last link may refuse this one right after its hello.
      if (this.reasons.get(host)?.startsWith('backoff ERR_') !== true) return logLink(event, host, uri)
      node.core.time.after(steadyMs, () => {
        if (!this.ending && node.peers().some((peer) => peer.host === host && peer.connected)) logLink(event, host, uri)
      }, true)
    }
    node.on('connect', (host, uri) => arrived('connect', host, uri))
    node.on('reconnect', (host, uri) => arrived('reconnect', host, uri))
    node.on('disconnect', (host, error) => {
      const reason = reasonOf(host, error)
      if (!this.ending) {
        this.say('disconnect', { host, why: error?.message ?? null }, `lost ${host}${reason === null ? '' : `: ${reason.why}`}`)
      }
    })
    node.on('backoff', (target, { waitMs, failures, error }) => {
      const details = { whom: target, waitMs, failures, why: error?.message ?? null }
      const reason = reasonOf(target, error)
      if (reason !== null) {
        const { kind, why } = reason
        const failure = `no link to ${target}: ${target.includes('://') ? withHint(why, error) : why}. ` +
          'This host keeps trying'
        const own =
          `${target} leads back to this host, or to another one called "${node.host}": no link is made. If it is another host, give each its own --host`
        this.once(target, kind, 'backoff', details, kind === 'ERR_SELF' ? own : failure)
      } else if (node.peers().some(({ host, connected }) => host === target && !connected)) {
        this.once(target, 'ended', 'backoff', details, `lost ${target}; it is dialled until it is back`)
      }
    })
    node.on('refused', (bound, address, error) => {
      this.once(
        address ?? '',
        bound,
        'refused',
        { bound, address, why: error?.message ?? null },
        `refused ${address ?? 'a connection'}: ${error === undefined ? bound : error.message}`
      )
    })
    // A link that is refused right after its hello makes the host briefly coherent at every retry.
    for (const event of ['coherent', 'incoherent'] as const) node.store.on(event, () => this.scheduleCoherence(true))
    node.store.on('refused', () => this.scheduleCoherence(false))
  }

  /** Logs each member that goes missing, and what becomes of it. */
  private logMembers(): void {
    const missing = new Set<string>()
    this.node.on('member', ({ host, state, since }) => {
      const wasMissing = missing.delete(host)
      if (state === 'missing') missing.add(host)
      if (this.ending || wasMissing === (state === 'missing')) return
      const what = { missing: `is missing since ${moment(since)}`, there: 'is back', closed: 'has closed', left: 'left the list' }
      this.say('member', { host, state, since }, `the member ${host} ${what[state]}`)
    })
  }

  /**
   * Schedules a log line about coherence and refusals. `restartsDelay` restarts a running delay.
   */
  private scheduleCoherence(restartsDelay: boolean): void {
    if (this.ending) return
    if (!restartsDelay && this.cancelTimer !== null) return
    this.cancelTimer?.()
    this.cancelTimer = this.node.core.time.after(steadyMs, () => {
      this.cancelTimer = null
      this.logCoherence()
      this.logRefusals()
    }, true)
  }

  private logCoherence(): void {
    const { store } = this.node
    if (store.coherent === this.coherent) return
    this.coherent = store.coherent
    const doubts = store.doubts()
    if (!store.coherent) {
      this.say('incoherent', { doubts }, `not coherent: ${listed(doubts.map(({ host, why }) => `${host} ${why}`))}`)
    } else if (this.node.peers().some((peer) => peer.connected)) {
      // A host that no longer expects any peer is coherent too, but has heard from none.
      this.say('coherent', {}, 'coherent: everyone expected was heard from')
    }
  }

  /** Logs once each refusal that keeps this host incoherent. */
  private logRefusals(): void {
    const { host: own, store } = this.node
    const doubted = new Set(store.doubts().flatMap(({ host, why }) => (why === 'refused' ? [host] : [])))
    if (store.coherent) this.refusals.clear()
    if (doubted.size === 0) return
    for (const peer of store.peers()) {
      if (!doubted.has(peer.host)) continue
      for (const why of refusalsOf(own, peer)) {
        if (this.refusals.has(why) || this.refusals.size >= reasonsMax) continue
        this.refusals.add(why)
        this.say('refusal', { host: peer.host, why }, why)
      }
    }
  }
}

/** Advice for a host that becomes a new author: the old author keeps the rights to spend. */
const budgetHint = 'If you use budgets, what this host could spend of them is frozen: once this host is coherent, ' +
  'and if no copy of it runs, `pull-gossip budget reclaim` recovers it'

/** Joins names for a sentence, at most five. */
function listed(names: readonly string[]): string {
  return names.length <= 5 ? names.join(', ') : `${names.slice(0, 5).join(', ')} and ${names.length - 5} others`
}
