/**
 * Runs an async job on request, but never twice at once. Requests during a run cause one more run.
 */
export class OneAtATime {
  isRunning = false
  #isDue = false

  constructor(private readonly job: () => Promise<void>, private readonly onIdle = (): void => {}) {}

  request(): void {
    this.#isDue = true
    if (this.isRunning) return
    this.isRunning = true
    queueMicrotask(() => void this.#run())
  }

  async #run(): Promise<void> {
    try {
      while (this.#isDue) {
        this.#isDue = false
        await this.job()
      }
    } finally {
      this.isRunning = false
      this.onIdle()
    }
  }
}
