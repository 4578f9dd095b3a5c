/**
 * Holds a room open for one component of React.
 */
import { ignore } from '../../lib/base/pull.js'

/** The calls of rooms or groups that `useRoom` needs. */
export type RoomOpener<Store> = { open(name: string): Promise<Store> }

/** An opener that may announce that a room's store will close, and a new one follow. */
export type Reopening = {
  on?(event: 'reopen', listener: (name: string) => void): unknown
  off?(event: 'reopen', listener: (name: string) => void): unknown
}

/** What an opener may have beyond `open`. */
type Extras = Reopening & { expectRelease?(name: string, released: Promise<void>): void }

/** A group that is gone or left refuses writes. But if a cleanup throws, React unmounts the whole page. */
type HeldStore = { close(): Promise<void>; pauseGuard?(isPaused: boolean): void }

/** How the opening of a room has ended. */
export type Opened<Store> = { rooms: RoomOpener<Store>; name: string } & ({ store: Store } | { error: unknown })

/**
 * A component's room, for `useSyncExternalStore`. React commits such a change, and runs its cleanups,
 * in the next microtask. A change of state would wait for a task, and the store is closed by then.
 */
export class RoomResult<Store> {
  #opened: Opened<Store> | null = null
  #listener: (() => void) | null = null

  /** @param render renders a component that does not subscribe, as in a hidden `Activity` */
  constructor(private readonly render: () => void) {}

  readonly read = (): Opened<Store> | null => this.#opened

  readonly subscribe = (listener: () => void): () => void => {
    this.#listener = listener
    return () => {
      this.#listener = null
    }
  }

  set(opened: Opened<Store> | null): void {
    if (opened === this.#opened) return
    this.#opened = opened
    if (this.#listener === null) this.render()
    else this.#listener()
  }
}

export class RoomHold<Store extends HeldStore> {
  #state: 'held' | 'released' | 'ended' = 'held'
  #opening: Promise<Store>
  /** The store that was shown last. */
  #store: Store | null = null

  /** @param show gets each result, and null when it is no longer valid */
  constructor(
    private readonly rooms: RoomOpener<Store> & Extras,
    private readonly name: string,
    private readonly show: (opened: Opened<Store> | null) => void
  ) {
    this.#opening = this.#open()
    rooms.on?.('reopen', this.#reopen)
  }

  /**
   * Undoes a `release` of this turn, and returns whether it could. StrictMode and hot reloads run an
   * effect again, and a child that suspends for each new store would never be shown.
   */
  keep(rooms: unknown, name: unknown): boolean {
    if (this.#state === 'ended' || rooms !== this.rooms || name !== this.name) return false
    this.#state = 'held'
    this.#store?.pauseGuard?.(false)
    return true
  }

  /**
   * Closes the store after the cleanups of child components, which may still write. If the browser
   * has frozen the tab, and another tab takes its rooms over, the writes of these cleanups and of
   * blur handlers are lost.
   */
  release(): void {
    this.#state = 'released'
    this.#store?.pauseGuard?.(true)
    const released = Promise.resolve().then(async () => {
      if (this.#state !== 'released') return
      this.#state = 'ended'
      this.rooms.off?.('reopen', this.#reopen)
      this.show(null)
      await this.#close()
    })
    this.rooms.expectRelease?.(this.name, released)
  }

  #open(): Promise<Store> {
    const { rooms, name } = this
    const opening = rooms.open(name)
    const show = (opened: Opened<Store>): void => {
      if (this.#state !== 'held' || this.#opening !== opening) return
      if ('store' in opened) this.#store = opened.store
      this.show(opened)
    }
    opening.then((store) => show({ rooms, name, store }), (error: unknown) => show({ rooms, name, error }))
    return opening
  }

  /** The rooms report a failed close. */
  #close(): Promise<void> {
    return this.#opening.then((store) => void store.close().catch(ignore)).catch(ignore)
  }

  readonly #reopen = (name: string): void => {
    if (name !== this.name) return
    this.#store?.pauseGuard?.(true)
    // React queues a microtask for its cleanups, which must come before that of the close.
    this.show(null)
    void this.#close()
    this.#opening = this.#open()
  }
}
