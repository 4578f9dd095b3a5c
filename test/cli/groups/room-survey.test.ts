/**
 * Tests the survey of a large pub: its results, and that it pauses.
 */
import test from 'tape'
import { AdmissionLedger } from '../../../addons/admission/ledger.js'
import { defaultQuota, AdmissionRules } from '../../../addons/admission/rules.js'
import { realTime } from '../../../lib/base/time.js'
import { inSlices } from '../../../lib/base/turns.js'
import type { RoomState } from '../../../cli/groups/response-types.js'
import { keptMsOf, surveyOf } from '../../../cli/groups/room-survey.js'

test('measures few rooms in each turn when one owner has 20,000', async (t) => {
  const sizes = new Map(Array.from({ length: 20_000 }, (_, i) => [`room${i}`, i]))
  const ledger = new AdmissionLedger()
  for (const room of sizes.keys())
    ledger.apply({ rooms: [{ room, id: room, owner: 'ann', ticket: '', state: 'current', next: null, data: 'kept' }] })
  const rules = new AdmissionRules(ledger, { quota: defaultQuota, listed: () => undefined, now: () => 0 })
  let inTurn = 0
  let inTurnMax = 0
  const endTurn = (): void => {
    inTurn = 0
  }
  const stateOf = (name: string, diskBytes: number): RoomState => {
    if (inTurn === 0) queueMicrotask(endTurn)
    inTurn += 1
    inTurnMax = Math.max(inTurnMax, inTurn)
    const alike = {
      label: '',
      owner: 'ann',
      hasTicket: true,
      isRetired: false,
      isLoaded: false,
      bytesMax: 1,
      heldBytes: null,
      peers: 0
    }
    return { ...alike, name, diskBytes, isFull: name === 'room7' }
  }
  const survey = await inSlices(realTime, surveyOf({ rules, tickets: { rooms: () => ['room1'] }, stateOf }, sizes))
  t.ok(inTurnMax < 2_000, `${inTurnMax} rooms in one turn`)
  t.deepEqual(survey.rooms.slice(0, 3).map(({ name }) => name), ['room7', 'room19999', 'room19998'])
  t.deepEqual([survey.totals.served, survey.owners[0]?.diskBytes], [20_000, 199_990_000])
  t.ok(keptMsOf(survey) > 0, 'further requests share it')
  t.equal(keptMsOf({ ...survey, rooms: survey.rooms.slice(0, 1_999) }), 0, 'but not at a small pub')
})
