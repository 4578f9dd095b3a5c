/**
 * Sends many events through a ring of hosts. All are delivered once and in order, and the number of
 * held events does not grow.
 */
import test from 'tape'
import { ring } from '../../support/ring.js'
import { slow } from '../../support/slow.js'

test(
  'delivers 50,000 events through a ring of three hosts once, in order, in constant memory',
  { ...slow, timeout: 60_000 },
  async (t) => {
    const { heard, faults, keptMax } = await ring(50_000)
    t.deepEqual([heard, faults], [[50_000, 50_000], []])
    t.ok(keptMax <= 3_000, `at most ${keptMax} were kept`)
  }
)
