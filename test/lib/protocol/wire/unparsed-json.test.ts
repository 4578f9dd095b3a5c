/**
 * Tests that stored values stay text on their way to this package's codec, and that every other
 * reader of a stream gets plain JSON values.
 */
import published from 'pull-json-doubleline'
import pull from 'pull-stream'
import test from 'tape'
import type { Source } from '../../../../index.js'
import { doubleline } from '../../../../lib/protocol/wire/codec.js'
import { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'

const value = { 'a"b': ['text', 1] }

/** Returns a stage that notes the value of each change, without any help from `toJSON`. */
function notingInto(seen: unknown[]) {
  return pull.through((frame: unknown) => {
    for (const { c = [] } of [structuredClone(frame)].flat() as { c?: unknown[][] }[]) seen.push(...c.map((body) => body[1]))
  })
}

test('parses no stored value at the sender when a stream is piped directly into the codec', (t) => {
  const clock = new Clock()
  const [a, b] = [storeAt(clock, 'a'), storeAt(clock, 'b')]
  const [near, far] = [a.createStream(), b.createStream()]
  pull(near, doubleline.stringify(), doubleline.parse(), far, doubleline.stringify(), doubleline.parse(), near)
  clock.run(100)
  const parse = t.capture(JSON, 'parse', JSON.parse as (text: unknown) => unknown)
  a.register('r').write(value)
  clock.run(100)
  t.equal(parse().filter(({ args }) => String(args[0]).includes('text')).length, 1, 'only the receiver parses')
  t.deepEqual(b.register('r').value, value)
  t.end()
})

for (const order of [['direct', 'logged'], ['logged', 'direct']]) {
  test(`shows plain values to a stage before the codec when a ${order.join(' and a ')} stream share frames`, (t) => {
    const clock = new Clock()
    const a = storeAt(clock, 'a')
    const seen: unknown[] = []
    const peers = order.map((host) => {
      const peer = storeAt(clock, host)
      const [near, far] = [a.createStream(), peer.createStream()]
      const frames = host === 'logged' ? pull(near, notingInto(seen)) : near.source
      pull(frames, doubleline.stringify(), doubleline.parse(), far, doubleline.stringify(), doubleline.parse(), near)
      return peer
    })
    for (const name of ['first', 'shared']) {
      a.register(name).write(value)
      clock.run(100)
    }
    t.deepEqual(seen, [value, value])
    for (const peer of peers) t.deepEqual(peer.register('shared').value, value)
    t.end()
  })
}

test('shows plain values to the next reader when the codec has read only the hello', (t) => {
  const clock = new Clock()
  const [a, b] = [storeAt(clock, 'a'), storeAt(clock, 'b')]
  const [near, far] = [a.createStream(), b.createStream()]
  const seen: unknown[] = []
  const sources = [pull(near, doubleline.stringify(), doubleline.parse())] as Source<unknown>[]
  const switching: Source<unknown> = (abort, cb) => (sources.pop() ?? near.source)(abort, cb)
  pull(switching, notingInto(seen), far, near)
  a.register('r').write(value)
  clock.run(100)
  t.deepEqual(seen, [value])
  t.end()
})

test('packs a key with an escape when the codec of the peer may misread it', (t) => {
  const clock = new Clock()
  const [a, b] = [storeAt(clock, 'a'), storeAt(clock, 'b')]
  const [near, far] = [a.createStream(), b.createStream()]
  let sent = ''
  const asText = pull.map((bytes: Uint8Array) => new TextDecoder().decode(bytes))
  pull(near, doubleline.stringify(), asText, pull.through((text) => void (sent += String(text))), published.parse(), far)
  pull(far, published.stringify(), doubleline.parse(), near)
  a.register('r').write(value)
  clock.run(100)
  t.notOk(sent.includes('text'))
  t.deepEqual(b.register('r').value, value)
  t.end()
})
