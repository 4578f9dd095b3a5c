/**
 * Checks that two stores replicate over a carrier, and that both see its end.
 */
import type { Test } from 'tape'
import { createStore, type Store } from '../../index.js'
import { until } from './arrival.js'
import { deferred, soon } from './loopback.js'
import { codeOf } from './thrown.js'

/** One end. It passes `onEnd` to the stream that it creates. */
export type Side = { store: Store; onEnd: (error: Error | null) => void; end: Promise<string | null> }

export function sideOf(t: Test, host: string): Side {
  const store = createStore({ host })
  const { promise, resolve } = deferred<string | null>()
  t.teardown(() => store.close())
  return { store, end: promise, onEnd: (error) => resolve(error === null ? null : codeOf(error)) }
}

/** Characters of two, three and four bytes, so that chunks end inside them. */
const text = 'größe 日本語 🦀'.repeat(500)

/** Sends about half a megabyte each way, which fills the buffers of most carriers. Then closes one store. */
export async function carries(t: Test, join: (alpha: Side, beta: Side) => unknown): Promise<void> {
  const sides = [sideOf(t, 'alpha'), sideOf(t, 'beta')] as const
  const names = (host: string): string[] => Array.from({ length: 40 }, (_, i) => `${host} ü ${i}`)
  for (const { store } of sides) for (const name of names(store.host)) store.register(name).write(text)
  await join(...sides)
  const all = [...names('alpha'), ...names('beta')]
  for (const { store } of sides) {
    store.counter('calls').increment(2)
    await soon(until(store, () => all.every((name) => store.register(name).value !== undefined)))
    t.ok(all.every((name) => store.register(name).value === text), `${store.host} has the text unchanged`)
  }
  await soon(Promise.all(sides.map(({ store }) => store.settled({ peers: 1 }))))
  t.deepEqual(sides.map(({ store }) => store.counter('calls').value), [4, 4])
  await sides[0].store.close()
  t.deepEqual(await soon(Promise.all(sides.map(({ end }) => end))), [null, null], 'both sessions end without an error')
}
