/**
 * Tests the alarm `clock` of a group's member.
 */
import test from 'tape'
import { Club } from './groups.js'

/** The alarms of a member that visits its pub once with each of these clocks. */
async function alarmsAt(...offsets: number[]): Promise<{ aheadMs: number; message: string }[]> {
  const club = await Club.open()
  const alarms: { aheadMs: number; message: string }[] = []
  let aheadMs = 0
  const ann = club.member('ann', { now: () => club.clock.date() + aheadMs }).on('clock', (alarm) => alarms.push(alarm))
  const pub = club.pub()
  for (aheadMs of offsets) club.visit(ann, pub)
  return alarms
}

test('warns once of each wrong clock, and only beyond skewMsMax', async (t) => {
  const alarms = await alarmsAt(60_000, -60_000, 60_001, 60_001, 0, 60_001, -60_001)
  t.deepEqual(alarms.map(({ aheadMs }) => aheadMs), [60_001, 60_001, -60_001])
})

test('says how far and in which direction when a clock is wrong', async (t) => {
  const [slow, fast] = await alarmsAt(-300_000, 3 * 86_400_000)
  t.match(slow?.message ?? '', /clock.* 5 minutes behind/)
  t.match(fast?.message ?? '', /clock.* 3 days ahead/)
})

test("does not warn when the device sleeps while the pub's time is on its way", async (t) => {
  const club = await Club.open()
  let sleptMs = 0
  let alarms = 0
  const ann = club.member('ann', { now: () => club.clock.date() + sleptMs }).on('clock', () => alarms += 1)
  club.visit(ann, club.pub(), {
    down(message) {
      if ('gauge' in message) sleptMs = 3_600_000
    }
  })
  t.deepEqual([sleptMs, alarms], [3_600_000, 0])
})
