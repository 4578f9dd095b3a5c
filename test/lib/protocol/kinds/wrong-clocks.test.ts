/**
 * Tests how far ahead a register may be dated under default options.
 */
import test from 'tape'
import { link, type Store, type StoreOptions } from '../../../../index.js'
import { expiringRegister } from '../../../../addons/entries/kinds.js'
import { records } from '../../../../addons/entries/records.js'
import { ann, bob, hostOf } from '../../../addons/signed/hosts.js'
import { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'

const [minute, hour] = [60_000, 3_600_000]
const aheadMsMax = 25 * hour + minute

type Options = Pick<StoreOptions, 'now' | 'stamps' | 'limits'>
type Start = (clock: Clock, isWriter: boolean, options: Options) => Store

const sorts: Record<string, [start: Start, name: string]> = {
  'a register': [(clock, isWriter, options) => storeAt(clock, isWriter ? 'ann' : 'bob', options), 'title'],
  'a shared register': [(clock, isWriter, options) => hostOf(clock, isWriter ? ann : bob, options), 'title'],
  'an owned register': [(clock, isWriter, options) => hostOf(clock, isWriter ? ann : bob, options), `${ann.id}/title`]
}

for (const [sort, [start, name]] of Object.entries(sorts)) {
  /** Both clocks stand still, so that the write is exactly `aheadMs` ahead. */
  const isAccepted = (aheadMs: number, options: Options = {}): boolean => {
    const clock = new Clock()
    const writer = start(clock, true, { ...options, now: () => clock.epoch + aheadMs }).on('refused', () => {})
    const reader = start(clock, false, { ...options, now: () => clock.epoch }).on('clock', () => {}).on('refused', () => {})
    link(writer, reader)
    writer.register(name).write('Soup')
    clock.run(1_000)
    return reader.register(name).value === 'Soup'
  }

  test(`accepts ${sort} when it is 25 hours and a minute ahead, and no further`, (t) => {
    t.deepEqual([isAccepted(aheadMsMax), isAccepted(aheadMsMax + 1)], [true, false])
    t.end()
  })

  test(`accepts ${sort} only within skewMsMax when the app sets that limit, or stamps: 'near'`, (t) => {
    for (const options of [{ stamps: 'near' }, { limits: { skewMsMax: minute } }] as const)
      t.deepEqual([isAccepted(minute, options), isAccepted(minute + 1, options)], [true, false])
    t.end()
  })
}

test("shows a friend's new post when the clock is five minutes behind", (t) => {
  const clock = new Clock()
  const [friend, phone] = [hostOf(clock, ann), hostOf(clock, bob, { now: () => clock.date() - 5 * minute })]
  link(friend, phone.on('clock', () => {}))
  records(friend, 'post/').insert({ text: 'Soup at noon?' })
  clock.run(1_000)
  t.deepEqual([records(phone, 'post/').value.length, phone.coherent], [1, true])
  t.end()
})

test('takes the write of a new host when a clock that is ten years ahead has written the register', (t) => {
  const clock = new Clock()
  const server = storeAt(clock, 'server').on('clock', () => {}).on('refused', () => {})
  const wild = storeAt(clock, 'wild', { now: () => clock.date() + 87_600 * hour }).on('refused', () => {})
  wild.register('status').write('wild')
  link(wild, server)
  clock.run(1_000)
  const job = storeAt(clock, 'job')
  job.register('status').write('done')
  link(job, server)
  clock.run(1_000)
  t.equal(server.register('status').value, 'done')
  t.end()
})

test('refuses an expiring register when it is an hour ahead, because it would outlast its time to live', (t) => {
  const clock = new Clock()
  const kinds = [expiringRegister]
  const fast = storeAt(clock, 'fast', { kinds, now: () => clock.date() + hour }).on('refused', () => {})
  const codes: string[] = []
  const right = storeAt(clock, 'right', { kinds }).on('refused', ({ code }) => codes.push(code))
  link(fast, right)
  fast.use(expiringRegister, 'turn').write('mine', { ttlMs: minute })
  clock.run(1_000)
  t.deepEqual([right.use(expiringRegister, 'turn').value, codes], [undefined, ['skew']])
  t.end()
})
