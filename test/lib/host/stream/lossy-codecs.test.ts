/**
 * Tests that both ends warn when a codec changes the frames that it carries.
 */
import pull from 'pull-stream'
import test from 'tape'
import type { Store } from '../../../../index.js'
import { isObject } from '../../../../lib/base/json.js'
import { ann, bob, hostOf } from '../../../addons/signed/hosts.js'
import { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'
import { warningsIn } from '../../../support/warnings.js'

/** Links two stores. The decoder at `reader` passes each value through `revive`. */
function linkThrough(writer: Store, reader: Store, revive: (value: unknown) => unknown): void {
  const [left, right] = [writer.createStream(), reader.createStream()]
  const recode = (frame: unknown): unknown => JSON.parse(JSON.stringify(frame), (_key, value) => revive(value))
  left.sink(right.source)
  right.sink(pull.map(recode)(left.source))
}

test('warns at both ends when a decoder returns BigInts for large numbers', (t) => {
  const [clock, warnings] = [new Clock(), warningsIn(t)]
  const [writer, reader] = [storeAt(clock, 'writer'), storeAt(clock, 'reader')]
  linkThrough(writer, reader, (value) => (value === 2 ** 40 ? BigInt(value) : value))
  writer.register('size').write(2 ** 40)
  clock.run(2_000)
  t.equal(warnings.length, 2)
  t.end()
})

test('warns at both ends when a codec sorts the keys of a signed value', (t) => {
  const [clock, warnings] = [new Clock(), warningsIn(t)]
  const [writer, reader] = [hostOf(clock, ann), hostOf(clock, bob)]
  const sorted = (fields: object): object => Object.fromEntries(Object.entries(fields).sort(([a], [b]) => a.localeCompare(b)))
  linkThrough(writer, reader, (value) => (isObject(value) && 'text' in value ? sorted(value) : value))
  writer.register(`${ann.id}/post`).write({ text: 'Soup!', parent: 'lunch' })
  clock.run(2_000)
  t.equal(warnings.length, 2)
  t.end()
})
