/**
 * Tests the memory that a bus takes for each listener.
 */
import test from 'tape'
import { createBus, type Bus } from '../../../../index.js'
import { heapAfterGc } from '../../../support/gc.js'

const count = 50_000

const ways: Record<string, (bus: Bus, listeners: (() => void)[]) => void> = {
  on: (bus, listeners) => {
    for (const listener of listeners) bus.on('news', listener)
    bus.off('news', () => {})
  },
  onAny: (bus, listeners) => {
    for (const listener of listeners) bus.onAny('news/*', listener)
    bus.offAny(() => {})
  }
}

for (const [name, listen] of Object.entries(ways)) {
  test(`takes less than 180 bytes for a listener of ${name} when another one was removed`, async (t) => {
    const bus = createBus({ host: 'a' })
    const listeners = Array.from({ length: count }, () => () => {})
    const before = heapAfterGc()
    listen(bus, listeners)
    const bytes = (heapAfterGc() - before) / listeners.length
    t.ok(bytes < 180, `${Math.round(bytes)} bytes`)
    await bus.end()
  })
}
