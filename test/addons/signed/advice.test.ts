/**
 * Tests that errors give a signed host advice that it can follow, although it has no option `host`.
 */
import test from 'tape'
import { link } from '../../../index.js'
import { Clock } from '../../support/clock.js'
import { join } from '../../support/stores.js'
import { ann, hostOf, Machine } from './hosts.js'

test('advises an empty journal when two copies of a signed host meet', (t) => {
  const clock = new Clock()
  const [desktop, laptop] = [new Machine(clock, ann), new Machine(clock, ann)]
  desktop.host.counter('posts').increment()
  const copy = desktop.backup()
  laptop.restart(() => laptop.shelf.putBack(copy, false))
  const errors: unknown[] = []
  const streamOf = ({ host }: Machine) => host.createStream({ onEnd: (error) => errors.push(error) })
  join(streamOf(desktop), streamOf(laptop))
  clock.run(500)
  t.deepEqual(errors.map((error) => /ERR_SELF.*signed host.*empty journal/.test(String(error))), [true, true])
  t.throws(() => link(desktop.host, laptop.host), /signed, its own device and journal/)
  t.end()
})

test('advises leaving out the device when a journal belongs to another device, and then starts', (t) => {
  const clock = new Clock()
  const machine = new Machine(clock, ann, { device: 'desktop' })
  machine.host.counter('posts').increment()
  machine.backup()
  machine.options = { device: 'laptop' }
  t.throws(() => machine.restart(), /ERR_JOURNAL.*desktop.*laptop.*Leave out the option device/)
  machine.options = {}
  t.deepEqual([machine.restart().host, machine.host.counter('posts').value], [hostOf(clock, ann, { device: 'desktop' }).host, 1])
  t.end()
})
