/**
 * Runs steps one at a time. A step is a function that returns actions, such as a call of
 * `Dial.handle`. All actions of a step are performed before the next step starts.
 *
 * An action may call the user's listeners, which may call the node again. The queue delays such a
 * call, so that it never interrupts the actions of an earlier step.
 */
export class ActionQueue<Action> {
  readonly #steps: (() => readonly Action[])[] = []
  readonly #actions: Action[] = []
  #isRunning = false

  constructor(private readonly perform: (action: Action) => void) {}

  get isRunning(): boolean {
    return this.#isRunning
  }

  /** Runs a step and performs the actions that it returns: now, or after the earlier steps. */
  run(step: () => readonly Action[]): void {
    this.#steps.push(step)
    if (this.#isRunning) return
    this.#isRunning = true
    try {
      while (this.#actions.length + this.#steps.length > 0) {
        const action = this.#actions.shift()
        if (action === undefined) this.#actions.push(...this.#steps.shift()?.() ?? [])
        else this.perform(action)
      }
    } finally {
      this.#isRunning = false
    }
  }

  /** Appends an action to those of the running step. */
  append(action: Action): void {
    this.#actions.push(action)
  }
}
