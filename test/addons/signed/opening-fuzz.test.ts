/**
 * Corrupts, repeats, drops and reorders the messages with which two hosts compare their lists.
 *
 * Only that connection may end, and only with a coded error. Afterwards an honest connection must
 * bring every write. FUZZ sets the number of connections, and SEED replays them.
 */
import test from 'tape'
import type { Frame, Store } from '../../../index.js'
import { crowd } from '../../sim/sketch-stories.js'
import { Clock } from '../../support/clock.js'
import { Dice } from '../../support/mutate.js'
import { seed } from '../../support/seed.js'
import { slow } from '../../support/slow.js'
import { storeAt } from '../../support/stores.js'
import { codeOf } from '../../support/thrown.js'
import { crowdOf } from './follow-stories.js'
import { bob, carl, eve, hostOf } from './hosts.js'
import { Line } from './line.js'
import { circle, giveLives } from './summary-stories.js'

const connections = Number(process.env['FUZZ'] ?? 100)
const junk = [null, true, -1, 0.5, 2 ** 53, '', '=', 'AAA=', 'é', [], [[]], {}, ['', ''], { length: 9 }]

function digitsOf(dice: Dice, length: number): string {
  return Array.from({ length }, () => dice.pick(['A', 'b', '7', '+', '/'])).join('')
}

/** For each field, a value that has the right shape. */
const madeUp: Record<string, (dice: Dice) => unknown> = {
  sums: (dice) => digitsOf(dice, dice.pick([4, 16, 112, 128, 128, 128, 144, 256])),
  tally: (dice) => Array.from({ length: 9 }, () => dice.pick([0, 1, -3, 70, 2 ** 53 - 1, 1 - 2 ** 53])),
  lists: (dice) => [0, 1].map(() => digitsOf(dice, dice.pick([0, 22]))),
  lacks: (dice) => digitsOf(dice, dice.pick([0, 4, 5, 16, 400])),
  follows: (dice) => dice.whole(0, 32),
  a: (dice) => ({ [dice.pick(['-0', '-1', '-2', '-9', '-01', '--1', '-1e3', `-${'9'.repeat(400)}`, '-1~a~1'])]: 0 })
}

function corrupted(frame: Frame, dice: Dice, earlier: Frame[]): unknown[] {
  const fields = Object.keys(madeUp).filter((field) => field in frame)
  if (fields.length === 0) return [frame]
  earlier.push(frame)
  if (dice.odds(0.8)) return [frame]
  const field = dice.pick(fields)
  const value = dice.odds(0.7) ? madeUp[field]?.(dice) : dice.pick([...junk, undefined])
  // An old vector would be a false claim, which other tests cover.
  const other = dice.pick([frame, ...earlier.filter((one) => !('a' in one) || 'sums' in one)])
  return dice.odds(0.7) ? [{ ...frame, [field]: value }] : dice.pick([[], [frame, frame], [other, frame], [frame, other]])
}

const sorts: Record<string, (clock: Clock, dice: Dice) => Store[]> = {
  unsigned: (clock) => ['phone', 'pub', 'other'].map((name) => crowd(clock, storeAt(clock, name), 70)),
  signed(clock, dice) {
    const random = (): number => dice.next()
    const hosts = [
      hostOf(clock, bob, { follow: [eve, ...circle], random }),
      hostOf(clock, carl, { follow: [...circle, ...crowdOf(130)], random }),
      hostOf(clock, eve, { random })
    ]
    giveLives(clock, hosts, 20)
    return hosts
  }
}

for (const [sort, create] of Object.entries(sorts)) {
  test(`ends only its own connection when the opening of ${sort} stores is corrupted (SEED=${seed})`, slow, (t) => {
    const [clock, dice] = [new Clock(), new Dice(seed)]
    const hosts = create(clock, dice)
    const [phone, pub, other] = hosts as [Store, Store, Store]
    const codes = new Set<unknown>()
    for (const host of hosts) host.on('error', (error) => codes.add(codeOf(error)))
    const bystander = new Line(clock, other, pub)
    const earlier: Frame[] = []
    for (let i = 0; i < connections; i += 1) {
      dice.pick([phone, pub]).counter('n').increment()
      const { errors } = new Line(clock, phone, pub, { edit: (frame) => corrupted(frame, dice, earlier) }).last(6_000)
      for (const code of errors) codes.add(code)
    }
    const honest = new Line(clock, phone, pub).last(1_000)
    t.deepEqual([...codes].filter((code) => !String(code).startsWith('ERR_')), [])
    t.ok(codes.has('ERR_FRAME'), [...codes].join())
    t.deepEqual([bystander.errors, honest.errors], [[], []])
    t.deepEqual(hosts.map((host) => host.counter('n').value), hosts.map(() => connections))
    t.end()
  })
}
