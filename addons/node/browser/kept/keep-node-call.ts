/**
 * Gives a page one runner for each journal, however often it calls `keepNode`.
 *
 * A hot reload runs a module again, and closes nothing of its first run. So a later call closes the
 * earlier one, whose listeners must not act a second time. React's StrictMode also calls twice, but
 * may keep the first result, and subscribes to it only afterwards. That result follows the later call.
 */
import { NodeRunner, type OptionsOfTurn } from './node-runner.js'

const latest = /* @__PURE__ */ new Map<string, KeepNodeCall>()

export class KeepNodeCall {
  #runner: NodeRunner
  /** The call that replaced this one before anybody had used it. */
  #successor: KeepNodeCall | null = null

  constructor(private readonly database: string, optionsOf: OptionsOfTurn) {
    const earlier = latest.get(database)
    if (earlier !== undefined) earlier.#giveWayTo(this)
    this.#runner = new NodeRunner(database, optionsOf)
    latest.set(database, this)
  }

  get runner(): NodeRunner {
    return this.#runner
  }

  /** Returns the runner for a new subscriber. From now on, that is this call's runner. */
  follow(): NodeRunner {
    this.#runner = this.#successor?.follow() ?? this.#runner
    this.#successor = null
    return this.#runner
  }

  close(): Promise<void> {
    this.#successor = null
    if (latest.get(this.database)?.runner === this.#runner) latest.delete(this.database)
    return this.#runner.close()
  }

  #giveWayTo(successor: KeepNodeCall): void {
    if (this.#runner.isUnused) this.#successor = successor
    this.#runner.giveWay()
  }
}
