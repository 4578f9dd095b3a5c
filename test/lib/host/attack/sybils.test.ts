/**
 * Tests four Sybil attacks, with twenty hostile sessions per honest host.
 *
 * `npm run sybils` runs the same with 200 hosts and 4,000 sessions.
 */
import test from 'tape'
import type { Mutation } from '../../../sim/mutations.js'
import { plant, replace } from '../../../sim/plant.js'
import { uncapped } from '../../../sim/mutations/sync.js'
import { behaviours, siegeOf, type Behaviour } from './sybils.js'
import { slow } from '../../../support/slow.js'

const size = { hosts: 20, sessions: 400, seconds: 3, rate: 8, seed: Number(process.env.SEED ?? 1) }

/** GossipSub v1.1's figure for the 99th percentile under attack, in virtual time. */
const p99MsMax = 1_600

for (const behaviour of Object.keys(behaviours) as Behaviour[]) {
  test(`delivers all changes in time and within the limits under a Sybil attack: ${behaviours[behaviour]}`, slow, (t) => {
    t.comment(`SEED=${size.seed}`)
    const { delivered, missed, p50Ms, p99Ms, maxMs, cells, authors, entries, open, faults } = siegeOf({ ...size, behaviour })
    t.comment(
      `${delivered} delivered: half within ${p50Ms} ms, 99 of 100 within ${p99Ms}, all within ${maxMs}; ${entries} entries in all sessions of a host, ${open} sybils stayed`
    )
    t.deepEqual([missed, faults], [0, []])
    t.ok(p99Ms <= p99MsMax, `${p99Ms} ms`)
    t.ok(cells <= 60 && authors <= size.hosts, `${cells} cells of ${authors} authors`)
    t.ok(entries < 200 * 30, `${entries} entries`)
    t.end()
  })
}

/** A bug that is harmless among honest hosts, but loses changes under attack. */
const credulous: Mutation = {
  name: 'every claim is believed, and changes that count as held are not stored',
  patches: [
    ...uncapped.patches,
    replace('whether a change is stored', (real) =>
      function(...args) {
        const [{ author, seq }] = args
        return author.held.covers(seq) ? 'duplicate' : real.apply(this, args)
      })
  ]
}

test(`detects the planted bug: ${credulous.name}`, slow, (t) => {
  const calm = { ...size, seconds: 2 }
  const undo = plant(credulous.patches)
  const [alone, besieged] = [siegeOf({ ...calm, behaviour: null }), siegeOf({ ...calm, behaviour: 'silent' })]
  undo()
  t.equal(alone.missed, 0, 'not among honest hosts')
  t.ok(besieged.missed > 0, `but ${besieged.missed} changes never came among sybils`)
  t.end()
})
