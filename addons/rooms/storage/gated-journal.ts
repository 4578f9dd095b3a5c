/**
 * A journal that can be read at once, but writes only after another write has succeeded.
 */
import type { Work } from '../../../lib/base/slices.js'
import { syncJournal } from '../../../lib/protocol/persistence/call-journal.js'
import type { Damage, Done, Each, Entry, Journal, Source } from '../../../lib/protocol/persistence/journal.js'
import { readInSteps } from '../../journal/read-in-steps.js'

export class GatedJournal implements Journal {
  #last: Promise<void> = Promise.resolve()
  #isOpen = false

  constructor(
    private readonly inner: Journal,
    /** Runs before each write until it has resolved once. Its error fails that write. */
    private readonly gate: () => Promise<void>
  ) {}

  get durable(): Journal['durable'] {
    return this.inner.durable
  }

  get doubt(): string | null {
    return this.inner.doubt
  }

  get damaged(): boolean {
    return this.inner.damaged
  }

  get damage(): Damage | null {
    return this.inner.damage ?? null
  }

  get isScrubDue(): boolean {
    return this.inner.isScrubDue === true
  }

  get source(): Source | null {
    return this.inner.source
  }

  set source(source: Source | null) {
    this.inner.source = source
  }

  get onFault(): Journal['onFault'] {
    return this.inner.onFault
  }

  set onFault(onFault: Journal['onFault']) {
    this.inner.onFault = onFault
  }

  load(each: Each): void {
    this.inner.load(each)
  }

  loadInSteps(each: Each): Work {
    return readInSteps(this.inner, each)
  }

  write(entries: readonly Entry[], done: Done): void {
    this.#pass(() => this.inner.write(entries, done), done)
  }

  rewrite(done: Done): void {
    this.#pass(() => this.inner.rewrite(done), done)
  }

  scrub(done: Done): void {
    this.#pass(() => this.inner.scrub === undefined ? done(null) : this.inner.scrub(done), done)
  }

  syncNow(done: Done): void {
    syncJournal(this.inner, done)
  }

  close(done: Done): void {
    void this.#last.then(() => this.inner.close(done))
  }

  /** Runs the calls in their order. */
  #pass(run: () => void, done: Done): void {
    const passed = this.#last.then(async () => {
      if (!this.#isOpen) await this.gate()
      this.#isOpen = true
    })
    this.#last = passed.then(run, done)
  }
}
