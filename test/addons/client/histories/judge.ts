/**
 * Judges one value by the writes that were made to it.
 *
 * A value is wrong if it lacks a write that is due (`lost`), has one more than once (`twice`), has what
 * a due write has removed (`undead`), has a refused write (`refused`), or one that nobody made (`invented`).
 */
import type { Entry, Kind, Ledger } from './ledger.js'

/** Says what a page, or a hub at the end, may show. */
export type Viewpoint = {
  /** Returns why the value must include a write, or null if it need not. */
  whyDue(entry: Entry): string | null
  mayShowTwice(entry: Entry): boolean
  mayShowRefused(entry: Entry): boolean
  /** Whether a write may be shown only because it is unanswered. */
  mayBePending(entry: Entry): boolean
  /** Whether an unanswered write may be shown although its register was emptied later. */
  mayMissEmptying(entry: Entry): boolean
  fail(rule: string, text: string): void
}

/** Reports the faults of a value, and returns the writes that it certainly includes. */
export function judge(ledger: Ledger, kind: Kind, name: string, value: unknown, viewpoint: Viewpoint): Entry[] {
  const verdict = new Verdict(ledger, name, value, viewpoint)
  if (kind === 'register') return verdict.ofRegister()
  return kind === 'counter' ? verdict.ofCounter(Number(value ?? 0)) : verdict.ofSet(value as string[])
}

class Verdict {
  readonly #entries: readonly Entry[]

  constructor(
    private readonly ledger: Ledger,
    private readonly name: string,
    private readonly value: unknown,
    private readonly viewpoint: Viewpoint
  ) {
    this.#entries = ledger.of(name)
  }

  ofRegister(): Entry[] {
    const { value, ledger } = this
    const shown = this.#entries.filter(({ deed }) => deed.detail === value && (value !== undefined || deed.action !== 'write'))
    if (value !== undefined && shown.length === 0) this.#fail('invented')
    const [writer] = value === undefined ? [] : shown
    if (writer?.state === 'refused' && !this.viewpoint.mayShowRefused(writer)) this.#fail('refused', writer)
    // Any clear or deletion can be the reason why there is no value.
    const reasons = writer ? [writer] : shown.filter(({ state }) => state !== 'refused')
    const winner = this.#entries.filter((one) => reasons.every((reason) => ledger.wins(one, reason)) && this.#isDue(one))
      .filter(({ deed }) => deed.detail !== value).at(-1)
    const mayBeEmptied = writer && this.viewpoint.mayMissEmptying(writer) &&
      this.#entries.some((one) =>
        one.deed.action !== 'write' && (one.tab !== writer.tab || writer.state === 'unsure' || writer.isAside) &&
        one.id > writer.id
      )
    if (winner && !mayBeEmptied) this.#fail('lost', winner)
    return writer ? [writer] : []
  }

  ofCounter(value: number): Entry[] {
    const increments = this.#entries.filter(({ isRemoval }) => !isRemoval)
    const timesOf = ({ deed }: Entry): number => Math.floor(value / Number(deed.detail)) % 4
    if (increments.reduce((sum, one) => sum + timesOf(one) * Number(one.deed.detail), 0) !== value) this.#fail('invented')
    for (const one of increments) {
      this.#checkAdditions([one], timesOf(one) > 0)
      if (timesOf(one) > 1 && !this.viewpoint.mayShowTwice(one)) this.#fail('twice', one)
    }
    return increments.filter((one) => timesOf(one) > 0)
  }

  ofSet(elements: readonly string[]): Entry[] {
    const additions = this.#entries.filter(({ isRemoval }) => !isRemoval)
    return [...new Set([...elements, ...additions.map(({ deed }) => deed.detail)])].flatMap((element) => {
      const alike = additions.filter(({ deed }) => deed.detail === element)
      const isShown = elements.includes(String(element))
      if (alike.length === 0) this.#fail('invented')
      else this.#checkAdditions(alike, isShown)
      return isShown && alike.length === 1 ? alike : []
    })
  }

  /** Checks one increment, or all additions of one element, against the removals that can undo them. */
  #checkAdditions(additions: readonly Entry[], isShown: boolean): void {
    const { ledger } = this
    const [first] = additions as [Entry]
    const made = additions.filter(({ state }) => state !== 'refused')
    const removals = this.#entries.filter(({ isRemoval, state, deed: { detail = first.deed.detail } }) =>
      isRemoval && state !== 'refused' && detail === first.deed.detail
    )
    if (!isShown) {
      const lost = made.find((one) => this.#isDue(one) && removals.every((removal) => ledger.precedes(removal, one)))
      // A page that takes up a removal from keep cannot know that the hub has applied it already.
      const mayBeHidden = removals.some((one) => (one.isLeft || one.state === 'unsure') && this.viewpoint.mayBePending(one))
      if (lost && !mayBeHidden) this.#fail('lost', lost)
    } else if (!additions.some((one) => one.state === 'refused' && this.viewpoint.mayShowRefused(one))) {
      const undoing = made.map((one) => removals.find((removal) => ledger.precedes(one, removal) && this.#isDue(removal)))
      if (made.length === 0) this.#fail('refused', first)
      else if (undoing.every(Boolean)) this.#fail('undead', undoing[0])
    }
  }

  #isDue(entry: Entry): boolean {
    return entry.state !== 'refused' && !entry.mayBeLost && this.viewpoint.whyDue(entry) !== null
  }

  #fail(rule: string, entry?: Entry): void {
    const why = entry && this.#isDue(entry) ? `, which ${this.viewpoint.whyDue(entry)}` : ''
    this.viewpoint.fail(rule, `shows ${this.name} = ${JSON.stringify(this.value)}${entry ? `, against ${entry}${why}` : ''}`)
  }
}
