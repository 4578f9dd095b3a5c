/**
 * Tests `useRoom` with rooms whose openings the test decides. The renderer is a stand-in, because the
 * package `react` has none; test/system/page/rooms.test.ts runs react-dom.
 */
import { setImmediate as turn } from 'node:timers/promises'
import React from 'react'
import test from 'tape'
import { Room, useRoom, type RoomOpener } from '../../../addons/entries/react.js'
import { thrown } from '../../support/thrown.js'

type Store = { name: string; isOpen: boolean; close(): Promise<void> }
type Effect = () => (() => void) | undefined

/** A renderer installs its hooks as `H`. */
const internals = Reflect.get(React, '__CLIENT_INTERNALS_DO_NOT_USE_OR_WARN_USERS_THEY_CANNOT_UPGRADE') as { H: object | null }

class SlowRooms implements RoomOpener<Store> {
  readonly #stores: Store[] = []
  #pending: ((error?: Error) => void)[] = []

  /** The names of the stores that were opened, and not closed. */
  get held(): string[] {
    return this.#stores.filter(({ isOpen }) => isOpen).map(({ name }) => name)
  }

  open(name: string): Promise<Store> {
    const store: Store = { name, isOpen: true, close: async () => void (store.isOpen = false) }
    return new Promise((resolve, reject) => this.#pending.push((error) => {
      if (error !== undefined) return reject(error)
      this.#stores.push(store)
      resolve(store)
    }))
  }

  /** Ends all pending openings, the newest first. */
  async finish(error?: Error): Promise<void> {
    for (const end of this.#pending.splice(0).reverse()) end(error)
    await turn()
  }
}

/** A component with states, one ref and one effect. As in StrictMode, it runs its first effect twice. */
class Component {
  readonly #states: unknown[] = []
  readonly #ref = { current: null }
  #inputs: unknown[] | null = null
  #cleanUp: (() => void) | undefined

  render(rooms: RoomOpener<Store> | null, name: string | null): Store | null {
    let commit = (): void => {}
    let states = 0
    internals.H = {
      useState: (initial: unknown) => this.#stateAt(states++, initial),
      useSyncExternalStore: (_: unknown, read: () => unknown) => read(),
      useRef: () => this.#ref,
      useEffect: (effect: Effect, inputs: unknown[]) => commit = () => this.#commit(effect, inputs)
    }
    try {
      const store = useRoom(rooms, name)
      commit()
      return store
    } finally {
      internals.H = null
    }
  }

  #stateAt(index: number, initial: unknown): [unknown, (state: unknown) => void] {
    this.#states[index] ??= typeof initial === 'function' ? (initial as () => unknown)() : initial
    return [this.#states[index], (state) => this.#states.splice(index, 1, state)]
  }

  #commit(effect: Effect, inputs: unknown[]): void {
    if (this.#inputs?.every((input, i) => input === inputs[i]) === true) return
    if (this.#inputs === null) effect()?.()
    this.#cleanUp?.()
    this.#inputs = inputs
    this.#cleanUp = effect()
  }
}

test('returns null until the room is open, and holds one store until the name is null', async (t) => {
  const [rooms, component] = [new SlowRooms(), new Component()]
  t.equal(component.render(rooms, 'lunch'), null)
  await rooms.finish()
  t.equal(component.render(rooms, 'lunch')?.isOpen, true)
  t.deepEqual(rooms.held, ['lunch'])
  t.equal(component.render(rooms, null), null)
  await turn()
  t.deepEqual(rooms.held, [])
})

test('never returns a closed store, or that of another room, when the name changes fast', async (t) => {
  const [rooms, component] = [new SlowRooms(), new Component()]
  component.render(rooms, 'lunch')
  await rooms.finish()
  t.deepEqual(['chess', 'lunch', 'lunch', 'choir'].map((name) => component.render(rooms, name)), [null, null, null, null])
  await rooms.finish()
  t.equal(component.render(rooms, 'choir')?.name, 'choir')
  t.deepEqual(rooms.held, ['choir'])
  t.equal(component.render(new SlowRooms(), 'choir'), null, 'other rooms')
})

test('throws in the render when its room cannot be opened, but not after the name has changed', async (t) => {
  const [rooms, component] = [new SlowRooms(), new Component()]
  component.render(rooms, 'lunch')
  await rooms.finish(new Error('damaged'))
  t.throws(() => component.render(rooms, 'lunch'), /damaged/)
  t.equal(component.render(rooms, 'chess'), null)
  component.render(null, 'chess')
  await rooms.finish(new Error('damaged'))
  t.equal(component.render(rooms, 'chess'), null)
})

test('leaves no unhandled rejection when its store closes on a full disk', async (t) => {
  const unhandled: unknown[] = []
  const note = (error: unknown): void => void unhandled.push(error)
  process.on('unhandledRejection', note)
  t.teardown(() => void process.off('unhandledRejection', note))
  const rooms = { open: async (name: string) => ({ name, isOpen: true, close: () => Promise.reject(new Error('full')) }) }
  const component = new Component()
  for (const name of ['lunch', null]) component.render(rooms, name)
  await turn()
  t.deepEqual(unhandled, [])
})

test('throws ERR_OPTION when the promise of createRooms was not awaited', (t) => {
  t.equal(thrown(() => new Component().render(Promise.resolve(new SlowRooms()) as never, 'lunch')), 'ERR_OPTION')
  t.end()
})

test('throws ERR_OPTION when the child of Room is an element, not a function', (t) => {
  t.equal(
    thrown(() => Room({ rooms: new SlowRooms(), name: 'lunch', children: React.createElement('p') as never })),
    'ERR_OPTION'
  )
  t.end()
})
