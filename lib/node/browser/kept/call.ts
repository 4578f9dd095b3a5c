/**
 * Gives a page one keeper for each journal, however often it calls `keepNode`.
 *
 * A hot reload runs a module again, and closes nothing of its first run. So a later call closes the
 * earlier one, whose listeners must not act a second time. React's StrictMode also calls twice, but
 * may keep the first result, and subscribes to it only afterwards. That result follows the later call.
 */
import { Keeper, type OptionsOfTurn } from './keeper.js'

const latest = /* @__PURE__ */ new Map<string, Call>()

export class Call {
  #keeper: Keeper
  /** The call that replaced this one before anybody had used it. */
  #successor: Call | null = null

  constructor(private readonly database: string, optionsOf: OptionsOfTurn) {
    const earlier = latest.get(database)
    if (earlier !== undefined) earlier.#giveWayTo(this)
    this.#keeper = new Keeper(database, optionsOf)
    latest.set(database, this)
  }

  get keeper(): Keeper {
    return this.#keeper
  }

  /** Returns the keeper for a new subscriber. From now on, that is this call's keeper. */
  follow(): Keeper {
    this.#keeper = this.#successor?.follow() ?? this.#keeper
    this.#successor = null
    return this.#keeper
  }

  close(): Promise<void> {
    this.#successor = null
    if (latest.get(this.database)?.keeper === this.#keeper) latest.delete(this.database)
    return this.#keeper.close()
  }

  #giveWayTo(successor: Call): void {
    if (this.#keeper.isUnused) this.#successor = successor
    this.#keeper.giveWay()
  }
}
