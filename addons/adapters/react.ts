/**
 * Provides `useValue` for the handles of stores and clients, and `Room` and `useRoom` for rooms.
 * They need React 18 or later, and no provider.
 */
import { createElement, Fragment, useEffect, useRef, useState, useSyncExternalStore, type ReactNode } from 'react'
import { wrongOption } from '../../lib/base/errors.js'
import { KeptChildren } from './react-keep-mounted.js'
import { RoomHold, RoomResult, type RoomOpener } from './react-room.js'

/** A handle of a store or a client, as far as `useValue` needs it. */
export type Subscribable<T> = {
  /** The same object until it changes. */
  readonly value: T
  /** The value before any write. */
  readonly initial: T
  /** Adds a listener, and returns a function that removes it. */
  readonly subscribe: (listener: () => void) => () => void
  /**
   * Set if `subscribe` tells local writes only after the turn, which would move an input's caret.
   *
   * @internal
   */
  readonly subscribeEagerly?: (listener: () => void) => () => void
  /**
   * Set if a new `value` always differs from the last. Comparing would cost more than an edit in a long list.
   *
   * @internal
   */
  readonly isExact?: boolean
  /** Set if `value` may block or throw until the handle knows it. `useValue` reads this instead. */
  readonly valueSoFar?: T
}

const subscribeToNothing = () => (): void => {}

/** React subscribes again whenever it gets another function. */
const boundSubscribes = /* @__PURE__ */ new WeakMap<object, Subscribable<unknown>['subscribe']>()

/** Returns `subscribe`, bound to its handle, which may be of a user's class. */
function subscribeOf(handle: Subscribable<unknown>): Subscribable<unknown>['subscribe'] {
  const subscribe = handle.subscribeEagerly ?? handle.subscribe
  if (typeof subscribe !== 'function') throw wrongOption('the first argument of useValue', 'a handle', handle)
  const bound = boundSubscribes.get(handle) ?? subscribe.bind(handle)
  boundSubscribes.set(handle, bound)
  return bound
}

/**
 * Returns the value of a handle, and renders the component again when it changes. The result is the
 * same object until then, even if each render makes a new handle. While a long list is scanned,
 * or a client waits for its server, it is what the handle knows so far.
 *
 * A server renders `serverValue`, and the page hydrates with it, so both must pass the same. The
 * default is the handle's `initial`, such as 0 for a counter. Without a handle, the hook returns
 * `serverValue`.
 *
 * @throws GossipError `ERR_OPTION` if `handle` is not a handle, null or undefined.
 */
export function useValue<T>(handle: Subscribable<T>, serverValue?: T): T
export function useValue<T>(handle: Subscribable<T> | null | undefined, serverValue: T): T
export function useValue<T>(handle: Subscribable<T> | null | undefined): T | undefined
export function useValue<T>(handle: Subscribable<T> | null | undefined, serverValue?: T): T | undefined {
  const subscribe = handle == null ? subscribeToNothing : subscribeOf(handle)
  // A new handle has new copies. They would run effects again, which may render again without end.
  const committed = useRef<{ read?: T | undefined; kept?: T | undefined; handle?: unknown }>({})
  // React may discard a render, as in a transition. So each render works on its own copy.
  const last = { ...committed.current }
  const keep = (value: T | undefined): T | undefined => {
    const isNew = handle === last.handle && handle?.isExact === true
    if (value !== last.read && (isNew || !isEqual(value, last.kept))) last.kept = value
    last.read = value
    last.handle = handle
    return last.kept
  }
  const onServer = (): T | undefined => keep(serverValue === undefined ? handle?.initial : serverValue)
  const value = useSyncExternalStore(
    subscribe,
    handle == null ? onServer : () => keep('valueSoFar' in handle ? handle.valueSoFar : handle.value),
    onServer
  )
  const rendered = { ...last }
  useEffect(() => {
    committed.current = rendered
  })
  return value
}

/**
 * Holds a room open while the component is mounted, and returns its store. Returns null until that
 * room is open, on a server, and while `rooms` or `name` is null or undefined. Do not close the store.
 *
 * It also takes groups and a group's id. When a move or another tab closes the store, the hook
 * returns null, and then a new store. The cleanups of that render can still write to the old one.
 *
 * @throws GossipError `ERR_OPTION` if `rooms` is neither rooms nor groups. If the room cannot be
 * opened, the next render throws that error, for an error boundary.
 */
export function useRoom<Store extends { close(): Promise<void> }>(
  rooms: RoomOpener<Store> | null | undefined,
  name: string | null | undefined
): Store | null {
  if (rooms != null && typeof rooms.open !== 'function')
    throw wrongOption('the rooms of Room or useRoom', 'the awaited result of createRooms or createGroups', rooms)
  const [, render] = useState({})
  const [result] = useState(() => new RoomResult<Store>(() => render({})))
  const opened = useSyncExternalStore(result.subscribe, result.read, result.read)
  const held = useRef<RoomHold<Store> | null>(null)
  useEffect(() => {
    if (held.current?.keep(rooms, name) !== true) {
      // The same name may come back before another room has opened.
      result.set(null)
      const hold: RoomHold<Store> | null = rooms == null || name == null
        ? null
        : new RoomHold(rooms, name, (next) => {
          if (held.current === hold) result.set(next)
        })
      held.current = hold
    }
    return () => held.current?.release()
  }, [rooms, name])
  if (opened === null || opened.rooms !== rooms || opened.name !== name) return null
  if ('error' in opened) throw opened.error
  return opened.store
}

/**
 * Holds a room or a group open, and renders `children(store)`, which may call hooks. It renders
 * `fallback` whenever `useRoom` would return null.
 *
 * Before a move or another tab closes the store, a focused child is blurred, and can still write. The
 * children are then hidden, and get no input. They keep their state, their drafts and the focus, and
 * their effects run again with the new store. Before React 19.2 they are unmounted instead. Another
 * `name` always gets new children.
 *
 * @throws GossipError `ERR_OPTION` if `children` is not a function, and like `useRoom`.
 */
export function Room<Store extends { close(): Promise<void> }, Content, Fallback = null>(props: {
  rooms: RoomOpener<Store> | null | undefined
  name: string | null | undefined
  fallback?: Fallback
  children: (store: Store) => Content
}): Content | Fallback {
  const { rooms, name, fallback, children } = props
  if (typeof children !== 'function')
    throw wrongOption('the child of Room', 'one function, such as {(store) => <List store={store} />}', children)
  const store = useRoom(rooms, name)
  const kept = createElement(KeptChildren<Store>, { rooms, name, store, render: children })
  // The signature names no type of React, so that this entry compiles without @types/react.
  return createElement(Fragment, null, kept, store === null && fallback as ReactNode) as Content
}

/** Compares arrays, Maps and plain objects by content and order, and all else by identity. */
function isEqual(a: unknown, b: unknown): boolean {
  if (Object.is(a, b)) return true
  if (a instanceof Map && b instanceof Map) return isEqual([...a], [...b])
  if (!isPlain(a) || !isPlain(b) || Array.isArray(a) !== Array.isArray(b)) return false
  const [keys, others] = [Object.keys(a), Object.keys(b)]
  return keys.length === others.length && keys.every((key, i) => key === others[i] && isEqual(a[key], b[key]))
}

function isPlain(value: unknown): value is Record<string, unknown> {
  return Array.isArray(value) || (value != null && Object.getPrototypeOf(value) === Object.prototype)
}
