/**
 * Tests that a signed page, which has no part for events, keeps all its writes after a reload.
 */
import test from 'tape'
import { createBus, link } from '../../../index.js'
import { createStore, journals, type BasicStore } from '../../../addons/entries/browser.js'
import { set } from '../../../addons/entries/kinds.js'
import { signed } from '../../../addons/entries/signed.js'
import { Chance } from '../../../addons/sim/chance.js'
import { Shelf } from '../../../addons/sim/journal.js'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { ann, bob, hostOf, net } from './hosts.js'

/** A fraction loses a bit when the log's end passes a power of two. So many writes pass several. */
const writes = 2_200

class Browser {
  readonly clock = new Clock()
  readonly shelf = new Shelf(new Chance(1), { writeMs: 0.01 })
  readonly server = hostOf(this.clock, bob)

  async load(): Promise<BasicStore> {
    const { clock, shelf } = this
    clock.run(100)
    shelf.crash()
    const options = { net, time: clock, now: clock.date, kinds: [set], parts: { journals } }
    return createStore({ ...options, journal: shelf.open(clock), signed: await signed({ keys: ann.keys, follow: 'all' }) })
  }

  /** Reloads the page, and writes. Returns how many of those writes the server has, and the next load. */
  async keptWrites(): Promise<number[]> {
    const page = await this.load()
    link(page, this.server)
    for (let i = 0; i < writes; i += 1) {
      page.counter(`likes/${i}`).increment()
      this.clock.run(1)
    }
    return [await this.load(), this.server].map((store) => store.names('likes').length)
  }
}

test('keeps and sends every write when its journal has an event', slow, async (t) => {
  const browser = new Browser()
  const { clock, server, shelf } = browser
  const cut = link(await browser.load(), server)
  for (let i = 0; i < 40; i += 1) {
    server.counter('hits').increment()
    clock.run(100)
  }
  const bus = createBus({ gossip: server.core })
  for (let i = 0; i < 7; i += 1) bus.emit('news', i)
  clock.run(100)
  cut()
  t.equal([...shelf.copy().keys()].filter((key) => key.startsWith('c["event"')).length, 7)
  t.deepEqual(await browser.keptWrites(), [writes, writes])
})

test('keeps and sends every write when 0.17.0 has stored a fraction as the arrival of an element', slow, async (t) => {
  const browser = new Browser()
  const { clock, shelf } = browser
  const page = await browser.load()
  page.set('tags').add('a')
  clock.run(100)
  const entries = new Map(shelf.copy())
  const [key = '', value = ''] = [...entries].find(([one]) => one.startsWith('c["set"')) ?? []
  t.match(value, /\],\d+/)
  shelf.putBack(entries.set(key, value.replace(/(?<=\],)\d+/, '44.1')), true)
  t.deepEqual(await browser.keptWrites(), [writes, writes])
})
