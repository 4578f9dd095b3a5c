/**
 * What anchors cost. The stories show what they find.
 */
import test from 'tape'
import { sliceSteps } from '../../../lib/base/slices.js'
import { CellChecksums } from '../../../lib/protocol/audit/cell-checksums.js'
import type { Journal } from '../../../lib/protocol/persistence/journal.js'
import { plant, replacerOf } from '../../sim/plant.js'
import { method } from '../../sim/spot.js'
import { slow } from '../../support/slow.js'
import { Club } from './groups.js'

const replace = replacerOf({ 'the counting of a cell': method(CellChecksums, (it) => it.put) })

test('counts each cell once, and only a slice of them in one turn', slow, async (t) => {
  const club = await Club.open()
  const ann = club.member('ann')
  let counted = 0
  t.teardown(plant([replace('the counting of a cell', (real) =>
    function(change) {
      counted += 1
      real.call(this, change)
    })]))
  const cells = 4 * sliceSteps
  for (let i = 0; i < cells; i += 1) ann.register(`chat/${i}`).write('hello')
  let turnMax = 0
  const watch = (before: number): void => {
    turnMax = Math.max(turnMax, counted - before)
    const now = counted
    if (counted < cells) club.clock.soon(() => watch(now))
  }
  club.clock.soon(() => watch(0))
  club.clock.run(2_000)
  t.ok(turnMax > 0 && turnMax <= sliceSteps, `${turnMax} in one turn`)
  for (let i = 0; i < 10; i += 1) {
    ann.register(`more/${i}`).write('hello')
    club.clock.run(2_000)
  }
  t.equal(counted, cells + 10)
})

test('lets an anchor grow for 32 authors that have none, and no further', slow, async (t) => {
  const club = await Club.open()
  const [ann, pub] = [club.member('ann'), club.pub()]
  const sizes: number[] = []
  for (let i = 1; i <= 33; i += 1) {
    // Each name makes a box longer by more than its padding.
    const guest = club.member(`a guest who leaves before the anchor ${10 + i}`)
    guest.on('sync', () => guest.counter('n').increment())
    club.visit(guest, pub)
    if (i < 31) continue
    const visit = club.connect(ann, pub, { up: ({ c }) => void (c && sizes.push(String(c[0]).length)) })
    club.clock.run(5_000)
    visit.cut()
  }
  const [below = 0, at = 0, above] = sizes
  t.deepEqual([sizes.length, below < at, above], [3, true, at])
})

test('writes each journal once for a lone message, also when the writer waits for its disk', async (t) => {
  const club = await Club.open()
  const writes: string[] = []
  const journalOf = (host: string): Journal => ({
    durable: 'sync',
    doubt: null,
    damaged: false,
    source: null,
    onFault: null,
    load() {},
    write(_, done) {
      writes.push(host)
      club.clock.after(5, () => done(null))
    },
    rewrite: (done) => done(null),
    close: (done) => done(null)
  })
  const ann = club.member('ann', { journal: journalOf('ann') })
  club.connect(ann, club.pub({ journal: journalOf('pub') }))
  ann.register('chat/first').write('hello')
  club.clock.run(5_000)
  for (const disk of [false, true]) {
    writes.length = 0
    ann.register(`chat/${disk}`).write('hello')
    void ann.settled({ disk })
    club.clock.run(5_000)
    t.deepEqual(writes, ['ann', 'pub'])
  }
})
