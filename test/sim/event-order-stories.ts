/**
 * Plays a peer frame by frame that sends events out of order.
 */
import { eventName } from '../../lib/protocol/kinds/event.js'
import { busAt } from '../lib/host/bus/buses.js'
import { Clock } from '../support/clock.js'
import { FakePeer } from '../support/stores.js'

/**
 * A relay that lacks the events 2 and 3 sends 1 and 4, and claims those. It then states that it has the
 * others too, and sends them. Returns the numbers that the reader hears.
 */
export function heardAfterOutdatedClaim(): unknown[] {
  const clock = new Clock()
  const { bus, heard } = busAt(clock, 'reader')
  const until = clock.date() + 60_000
  const relay = new FakePeer(bus.createStream()).hello('relay').say({ a: {}, y: true })
  const event = (n: number): object => (
    { s: n === 1 ? [1, 'writer~1'] : 1, k: 'event', q: [n], n: [eventName('bus', until)], p: [`${n}`], e: [until], c: [['n', n]] }
  )
  const frames = [
    event(1),
    event(4),
    { a: { 1: 1 }, d: { 1: [[4, 4]] }, u: 2, y: true },
    { a: { 1: 4 }, u: 2 },
    event(2),
    event(3)
  ]
  for (const frame of frames) {
    clock.run(100)
    relay.say(frame)
  }
  clock.run(100)
  return heard.map(([, n]) => n)
}
