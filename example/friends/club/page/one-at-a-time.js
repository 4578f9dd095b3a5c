/**
 * Runs an async job on request, but never twice at once. Requests during a run cause one more run.
 */
export class OneAtATime {
  isRunning = false
  #isDue = false
  #job
  #onIdle

  constructor(job, onIdle = () => {}) {
    this.#job = job
    this.#onIdle = onIdle
  }

  request() {
    this.#isDue = true
    if (this.isRunning) return
    this.isRunning = true
    queueMicrotask(() => this.#run())
  }

  async #run() {
    try {
      while (this.#isDue) {
        this.#isDue = false
        await this.#job()
      }
    } finally {
      this.isRunning = false
      this.#onIdle()
    }
  }
}
