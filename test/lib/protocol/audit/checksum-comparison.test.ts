/**
 * Tests when a peer that sends no checksum is in doubt as `unproven`, and how often differing checksums start an audit.
 */
import test from 'tape'
import { auditsBesideExtraPings, repairMsBesideExtraPings } from '../../../sim/audit-stories.js'
import type { Message } from '../../../sim/link.js'
import { hello, met, World } from '../../../sim/world.js'

const pingMs = 500

/** Whether a host doubts its peer after that answered pings without a checksum, after each of these times. Nothing changes meanwhile. */
function doubtsAfter(waitsMs: readonly number[]): (string | null)[] {
  const { world, probe } = met({ pingMs, timeoutMs: 4_000 }, { f: ['h'] })
  probe.say({ a: {}, y: true })
  let echo = 0
  return waitsMs.map((ms) => {
    // The host pings all the time, whether it is answered or not.
    for (const end = world.now + ms; world.now < end; world.run(100)) {
      for (const { t } of probe.hear() as (Message & { t?: number[] })[]) echo = t?.[0] ?? echo
    }
    probe.say({ t: [world.now, echo, 0] })
    return probe.session.audit.doubt
  })
}

test('a peer is in doubt when it answers pings without a checksum for a while', (t) => {
  t.deepEqual(doubtsAfter([500, 500, 500, 500, 500]), [null, null, null, null, 'unproven'])
  t.end()
})

test('a peer is not in doubt when it answers after a silence, because changes may follow that ping', (t) => {
  t.deepEqual(doubtsAfter([500, 500, 1_700, 500]), [null, null, null, null])
  t.end()
})

test('a peer is not in doubt when its first answer has no checksum, and the clock has just begun', (t) => {
  const world = new World({ startAt: 0 })
  const probe = world.probe(world.host('b')).say(hello('a', 'other', { f: ['h'] }), { a: {}, y: true })
  probe.hear()
  world.run(5_000)
  const [echo] = probe.hear().find((message) => 't' in message)?.['t'] as number[]
  probe.say({ t: [world.now, echo, 0] })
  t.equal(probe.session.audit.doubt, null)
  t.end()
})

test('begins one or two audits in each ping interval when busy hosts ping much more often', (t) => {
  const audits = auditsBesideExtraPings()
  t.ok(audits >= 1 && audits <= 2, `${audits} audits`)
  t.end()
})

test('repairs a new cell soon after it has become quiet when idle hosts ping often', (t) => {
  const ms = repairMsBesideExtraPings()
  t.ok(ms <= 12_000, `${ms} ms`)
  t.end()
})
