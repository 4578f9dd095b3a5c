/**
 * Tests the shared building blocks `Waiters` and `BoundedMap`.
 */
import { getEventListeners } from 'node:events'
import test from 'tape'
import { Waiters } from '../../../lib/base/wait.js'
import { BoundedMap } from '../../../lib/base/bounded-map.js'
import { Clock } from '../../support/clock.js'

const outcomeOf = (wait: Promise<unknown>): Promise<unknown> => wait.catch((error: unknown) => `rejected: ${String(error)}`)

test('a wait ends by its condition, timeout, signal or owner, and leaves nothing behind', async (t) => {
  const clock = new Clock()
  const waiters = new Waiters(clock)
  const [idle, aborted] = [new AbortController(), new AbortController()]
  const options = { signal: idle.signal, timeoutMs: 1_000, pollMs: 100, onTimeout: () => 'late' }
  let [step, calls] = [0, 0]
  const at = (wanted: number) => (): string | false => {
    calls += 1
    return step === wanted && `step ${step}`
  }
  const waits = [
    waiters.waitUntil(at(0), options),
    waiters.waitUntil(at(1), options),
    waiters.waitUntil(at(2), options),
    waiters.waitUntil(at(9), options),
    waiters.waitUntil(at(9), {
      ...options,
      onTimeout: () => {
        throw new Error('late')
      }
    }),
    waiters.waitUntil(at(9), { ...options, signal: aborted.signal }),
    waiters.waitUntil(at(0), { ...options, signal: AbortSignal.abort('early') }),
    waiters.waitUntil(at(9), { ...options, timeoutMs: undefined })
  ].map(outcomeOf)
  step = 1
  waiters.review()
  step = 2
  aborted.abort('aborted')
  clock.run(1_000)
  waiters.rejectAll('closed')
  t.deepEqual(await Promise.all(waits), [
    'step 0',
    'step 1',
    'step 2',
    'late',
    'rejected: Error: late',
    'rejected: aborted',
    'rejected: early',
    'rejected: closed'
  ])
  calls = 0
  clock.run(1_000)
  t.deepEqual([calls, waiters.size, getEventListeners(idle.signal, 'abort').length], [0, 0, 0])
})

test('a wait that is rejected while its condition runs resolves if the condition succeeds', async (t) => {
  const waiters = new Waiters(new Clock())
  const waits = [true, false].map((result) =>
    waiters.waitUntil(() => {
      waiters.rejectAll('closed')
      return result
    }, { onTimeout: () => false })
  )
  t.deepEqual(await Promise.all(waits.map(outcomeOf)), [true, 'rejected: closed'])
})

test('a bounded map evicts the key that was set longest ago', (t) => {
  const map = new BoundedMap<string, number>(2).set('a', 1).set('b', 2).set('a', 3)
  t.deepEqual([...map], [['b', 2], ['a', 3]])
  t.deepEqual([...map.set('c', 4)], [['a', 3], ['c', 4]])
  t.end()
})
