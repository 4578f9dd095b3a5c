/**
 * Chooses the writes of a room that its user would miss, and asks whether a session's peer has them.
 */
import type { Core } from '../../../lib/host/core/core.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import { isLasting } from '../../../lib/protocol/log/transient.js'
import { isDoubtful } from '../../../lib/protocol/replica/acceptance.js'
import { anchorKind, isHiddenKind } from '../../../lib/protocol/replica/name-visibility.js'
import { AwaitedWrites, holds, lastWrites, type Counts, type Writes } from '../../../lib/protocol/sync/holding.js'
import type { Session } from '../../../lib/protocol/sync/session.js'

/** For each author's id, a seq. */
export type Vector = Record<string, number>

/** `written` has the last data of each chosen or imported author. `isEmpty` means that no author has data. */
export type Measure = { readonly written: Vector; readonly isEmpty: boolean }

/** *Data* is what a deleted copy would lose: no event, no anchor, and only what `isLasting`. */
export function isData(change: Change): boolean {
  return !isHiddenKind(change.name.kind) && isLasting(change)
}

export function isDataOrEvent(change: Change): boolean {
  return change.name.kind !== anchorKind && isLasting(change)
}

export function measure(core: Core, isChosen: (host: string) => boolean): Measure {
  const { replica } = core
  const authors = [...replica.log.everyAuthor()]
  const chosen = authors.filter(({ host }) => isChosen(host))
  const imported = lastWrites(replica.imported.keys(), (change) => isData(change) && replica.isImported(change))
  return {
    written: vectorOf([...imported, ...lastWrites(chosen, isData)]),
    isEmpty: authors.every(({ series }) => series.last(isData) === undefined)
  }
}

/** What has passed between the two ends of one session. */
export class SessionWrites {
  /** The data that was here when the session began; null until it is needed. */
  #atBegin: Writes | null = null

  /** @param endAtBegin is where the log ended when the session began */
  constructor(private readonly session: Session, private readonly endAtBegin: number) {}

  /** Whether nothing lasting keeps this host's writes from the peer. */
  get canSend(): boolean {
    return this.session.obstacles.current === null
  }

  /** Whether this host takes all of the peer's changes that it may have. */
  get canReceive(): boolean {
    return !isDoubtful(this.session.refusals.standing(), 'right')
  }

  /** The codes with which this host refuses changes of the peer. */
  get refused(): string[] {
    return [...this.session.refusals.standing().keys()]
  }

  /** Whether the peer has each change that `counts`, of all authors. */
  isDelivered(counts: Counts): boolean {
    return this.#holds(this.#list(counts), counts)
  }

  /** Asks for an acknowledgement. Returns a test like `isDelivered`, which ignores later writes. */
  mark(counts: Counts): () => boolean {
    const awaited = new AwaitedWrites(this.session.replica, () => this.#list(counts))
    this.session.sender.requestAck()
    return () => {
      awaited.followForks()
      return this.#holds(awaited.writes, counts)
    }
  }

  /** Each author's last write, if the peer lacks it. Only data from before this session counts. */
  lacking(): Vector {
    if (!this.session.serving) return {}
    this.#atBegin ??= this.#list((change) => change.arrival <= this.endAtBegin && isData(change))
    return vectorOf([...this.#atBegin].filter((write) => !holds(this.session, [write], isData)))
  }

  #list(counts: Counts): Writes {
    return lastWrites(this.session.replica.log.everyAuthor(), counts)
  }

  #holds(writes: Writes, counts: Counts): boolean {
    const { peer, serving } = this.session
    if (peer === null || !serving) return false
    return holds(this.session, [...writes].filter(([author]) => peer.wants(author)), counts)
  }
}

function vectorOf(writes: Iterable<readonly [{ id: string }, number]>): Vector {
  return Object.fromEntries([...writes].map(([{ id }, seq]) => [id, seq]))
}

/** Keeps a room's later changes in memory, until the returned function is called. */
export function pauseJournal(core: Core): (() => void) | undefined {
  return core.replica.writer?.pause()
}
