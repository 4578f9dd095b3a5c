/**
 * Carries a store's start from one load of its journal to the next.
 *
 * A start adds a token to the author's timeline, doubts the journal until a peer confirms it, and
 * saves what each written cell held before. Done at every load, that would fill the timeline, and
 * make the journal grow. So a closing store leaves a start state, with which the next load goes on.
 *
 * A start state must never reach the disk. A backup would bring it back, and would then pass for the
 * latest state.
 */
import type { Core } from '../../../lib/host/core/core.js'
import type { StartPoint } from '../../../lib/protocol/lives/unconfirmed-writes.js'
import type { Author } from '../../../lib/protocol/log/author.js'

/** What a closed store knew of its start. It refers to nothing of that store. */
export class StartState {
  /** The author, its last seq, and its last token. */
  readonly #position: string
  readonly #isStartDue: boolean
  /** Null if this host's own writes are confirmed. */
  readonly #unconfirmed: StartPoint | null
  readonly #reportedSteps: number
  /** `Replica.imported`, by the authors' ids. */
  readonly #imported: readonly (readonly [string, number])[]

  /** The core must have closed its journal without an error. */
  constructor(core: Core) {
    const { replica: { own, timelines, unconfirmed, imported }, history } = core
    this.#position = positionOf(own)
    this.#isStartDue = timelines?.isStartDue ?? true
    this.#unconfirmed = unconfirmed?.of(own)?.startPoint ?? null
    this.#reportedSteps = history.reportedSteps
    this.#imported = Array.from(imported, ([{ id }, seq]) => [id, seq])
  }

  /** Whether the journal is as the store left it. Otherwise a backup may have been put back. */
  fits(core: Core): boolean {
    return positionOf(core.replica.own) === this.#position
  }

  /** Makes a core continue the start. Call it before the core's first write and first session. */
  continueStart(core: Core): void {
    const { replica } = core
    for (const [id, seq] of this.#imported) {
      const author = replica.log.author(id)
      if (author !== undefined) replica.noteImport(author, seq)
    }
    if (!this.#isStartDue) replica.timelines?.continueStart()
    const { unconfirmed, own } = replica
    const writes = unconfirmed?.of(own)
    if (unconfirmed === null || writes === undefined) return
    if (this.#unconfirmed !== null) writes.continueStart(this.#unconfirmed)
    // The journal has the confirmation already, so a load that only reads writes nothing.
    else if (!writes.hasWrites) replica.setUnconfirmed(unconfirmed.without([writes]))
  }

  /** Keeps a core from raising an alarm again. Call it before the end of the turn that created the core. */
  continueAlarms(core: Core): void {
    core.history.continueFrom(this.#reportedSteps)
  }
}

function positionOf({ id, held, timeline }: Author): string {
  return JSON.stringify([id, held.have, timeline?.starts.at(-1)])
}
