/**
 * Writes and reads one name of each built-in kind.
 */
import type { Store } from '../../../index.js'

/** In the order of `store.names()`. */
export const names = [{ kind: 'register', name: 'motd' }, { kind: 'set', name: 'tags' }, { kind: 'counter', name: 'votes' }]

/** The results of `valuesOf` before and after one `fill`. */
export const [empty, filled] = [[undefined, [], 0], ['a secret', ['a secret'], 10]]

export function fill(store: Store, expire?: number): void {
  store.register('motd').write('a secret', { expire })
  store.set('tags').add('a secret', { expire })
  store.counter('votes').increment(10, { expire })
}

export function handlesOf(store: Store): { value: unknown; expire: unknown; extend(until: number): unknown }[] {
  return [store.register('motd'), store.set('tags'), store.counter('votes')]
}

export function valuesOf(store: Store): unknown[] {
  return handlesOf(store).map(({ value }) => value)
}
