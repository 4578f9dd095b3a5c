/**
 * Tests that a dial of several addresses leaves only one connection open.
 */
import test from 'tape'
import type { Connection } from '../../../addons/entries/node.js'
import { joined } from '../../../addons/transports/memory-pipe.js'
import { race } from '../../../lib/transport/happy-eyeballs.js'
import { Clock, runPromises } from '../../support/clock.js'
import { codeOf } from '../../support/stores.js'

/** Dials two addresses. Each connects when the test opens it, even after an abort. */
function dialTwo() {
  const [clock, controller] = [new Clock(), new AbortController()]
  const destroyed: string[] = []
  const openers = new Map<string, () => void>()
  const connect = (uri: string): Promise<Connection> =>
    new Promise((resolve) => openers.set(uri, () => resolve({ ...joined()[0], destroy: () => void destroyed.push(uri) })))
  const outcome = race(['first', 'second'], connect, controller.signal, clock).then(({ resolved }) => resolved, codeOf)
  clock.run(1_000)
  const open = async (...uris: string[]): Promise<void> => {
    for (const uri of uris) {
      openers.get(uri)?.()
      await runPromises()
    }
  }
  return { controller, destroyed, outcome, open }
}

test('closes the later connection when two addresses answer', async (t) => {
  const { destroyed, outcome, open } = dialTwo()
  await open('second', 'first')
  t.deepEqual([await outcome, destroyed], ['second', ['first']])
})

test('closes all connections that open when the dial was aborted', async (t) => {
  const { controller, destroyed, outcome, open } = dialTwo()
  controller.abort()
  await open('first', 'second')
  t.deepEqual([await outcome, destroyed], ['ERR_RESET', ['first', 'second']])
})
