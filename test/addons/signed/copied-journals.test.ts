/**
 * Tests signed hosts that start from a copied journal, or from that of another device.
 */
import test from 'tape'
import { link } from '../../../index.js'
import { Clock } from '../../support/clock.js'
import { join } from '../../support/stores.js'
import { ann, hostOf, Machine } from './hosts.js'

test('ends the session at both ends when two copies of a signed host meet', (t) => {
  const clock = new Clock()
  const [desktop, laptop] = [new Machine(clock, ann), new Machine(clock, ann)]
  desktop.host.counter('posts').increment()
  const copy = desktop.backup()
  laptop.restart(() => laptop.shelf.putBack(copy, false))
  const errors: unknown[] = []
  const streamOf = ({ host }: Machine) => host.createStream({ onEnd: (error) => errors.push(error) })
  join(streamOf(desktop), streamOf(laptop))
  clock.run(500)
  t.deepEqual(errors.map((error) => String(error).includes('ERR_SELF')), [true, true])
  t.throws(() => link(desktop.host, laptop.host), /ERR_/)
  t.end()
})

test('refuses the journal of another device, and opens it without the option device', (t) => {
  const clock = new Clock()
  const machine = new Machine(clock, ann, { device: 'desktop' })
  machine.host.counter('posts').increment()
  machine.backup()
  machine.options = { device: 'laptop' }
  t.throws(() => machine.restart(), /ERR_JOURNAL/)
  machine.options = {}
  t.deepEqual([machine.restart().host, machine.host.counter('posts').value], [hostOf(clock, ann, { device: 'desktop' }).host, 1])
  t.end()
})
