/**
 * Shows a changing value to the application, as a handle for `useValue`.
 */
import { Cleanups, subscribeUntil, type Ending, type Subscribe } from '../../lib/base/abort.js'
import { Listeners } from '../../lib/base/emitter.js'
import { printedAs } from '../../lib/base/inspectable.js'
import { runUnnested } from '../../lib/base/non-reentrant.js'

/** A read-only handle on a changing value. It suits `useValue` of `pull-gossip/react`. */
export type PublishedHandle<Value> = {
  readonly value: Value
  readonly initial: Value
  readonly subscribe: Subscribe
}

export type Publisher<Value> = {
  /** Returns the same object until the value changes. */
  read(): Value
  /** Gets what a subscriber has thrown. */
  onError(error: unknown): void
  /** Called after a subscription has begun or ended. */
  onSubscribers?(): void
}

export class Published<Value> {
  readonly handle: PublishedHandle<Value>
  /** The owner closes these when the value changes no more. */
  readonly cleanups = new Cleanups()
  private readonly listeners = new Listeners()

  constructor(initial: Value, private readonly publisher: Publisher<Value>) {
    this.handle = {
      initial,
      get value() {
        return publisher.read()
      },
      subscribe: (listener: () => void, options?: Ending) =>
        subscribeUntil(this.cleanups, listener, options, (run) => this.subscribe(run))
    }
    printedAs(this.handle, () => ({ value: publisher.read() }))
  }

  get hasSubscribers(): boolean {
    return this.listeners.all.size > 0
  }

  /** Tells the subscribers that the value has changed. */
  tell(): void {
    const onError = (error: unknown): void => this.publisher.onError(error)
    runUnnested(this, () => this.listeners.notify(this.handle, 'change', [], onError), onError)
  }

  private subscribe(listener: () => void): () => void {
    // The wrapper hides the `this` of `notify`.
    const unsubscribe = this.listeners.add('change', () => listener())
    this.publisher.onSubscribers?.()
    return () => {
      unsubscribe()
      this.publisher.onSubscribers?.()
    }
  }
}
