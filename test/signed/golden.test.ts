/**
 * Tests that a signed store understands the frames of test/golden/signed.ndjson, which never change.
 */
import test from 'tape'
import { readFileSync } from 'node:fs'
import { Clock } from '../support/clock.js'
import { FakePeer } from '../support/stores.js'
import { ann, bob, hostOf } from './hosts.js'

const lines = readFileSync(new URL('../golden/signed.ndjson', import.meta.url), 'utf8').trim().split('\n')

test('takes the proof, follows, seals and digests when a peer sends the golden frames', (t) => {
  const clock = new Clock()
  const b = hostOf(clock, bob, { device: 'b', random: () => 0.5 })
  const peer = new FakePeer(b.createStream())
  clock.run(1)
  for (const { from, text } of lines.map((line) => JSON.parse(line) as { from: string; text: string })) {
    if (from === 'ann') peer.say(JSON.parse(text))
  }
  for (let i = 1; i <= 6; i += 1) {
    clock.run(5_000)
    peer.say({ t: [20_000 + i, 0, 0] })
  }
  t.deepEqual(
    [b.counter('n').value, b.register(`${ann.id}/name`).value, b.set('s').values(), b.names().length],
    [1, 'Änn', ['x'], 3]
  )
  const { refused, unknown, differences } = b.statistics()
  t.deepEqual([refused, unknown, differences, peer.ended], [0, 0, 0, null])
  t.end()
})
