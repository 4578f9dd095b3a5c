/**
 * Crashes hosts with journals in virtual time. No acknowledged write is lost, no seq is used for
 * two changes, and no new life starts without need. The histories must also find each planted bug.
 */
import test from 'tape'
import { journaled, type JournaledOptions } from '../../../sim/journaled.js'
import { countAfterUnkeptConfirmation, fullDisk, journalMutations } from '../../../sim/mutations/persistence.js'
import { find } from '../../../sim/mutations.js'
import { faultsIn, seedsOf, testOnce, toldOf } from '../../../sim/seeds.js'
import { slow } from '../../../support/slow.js'

const seeds = seedsOf(Number(process.env['HISTORIES'] ?? 40))

const sorts: Record<string, JournaledOptions> = {
  'crashes': {},
  'crashes and full disks': { full: true },
  'crashes and names that end': { mortal: true, full: true },
  'losses of power amid batches': { power: true },
  'losses of power and full disks': { power: true, full: true },
  'crashes and keys that are lost': { lost: true },
  'crashes, full disks, names that end and keys that are lost': { lost: true, full: true, mortal: true },
  'crashes and events': { events: true },
  'crashes, full disks and events': { events: true, full: true },
  'crashes and few events kept': { events: true, tight: true },
  'crashes and events that end soon': { events: true, brief: true },
  'losses of power and events': { events: true, power: true }
}

for (const [sort, options] of Object.entries(sorts)) {
  test(`${sort}: no acknowledged write is lost, and all hosts converge`, (t) => {
    t.deepEqual(faultsIn(seeds, (seed) => journaled(seed, options)), [], toldOf(seeds))
    t.end()
  })
}

testOnce('event delivery continues after a restart when only expired changes of their author arrive', (t) => {
  t.deepEqual(journaled(86, { events: true, brief: true }), [])
  t.end()
})

testOnce('a host with a full disk keeps its peers in doubt, because it holds changes that they lack', (t) => {
  t.deepEqual(fullDisk(), { values: [1, 0], coherent: false })
  t.end()
})

testOnce('counts nothing twice when a host met its peer while its disk was full', (t) => {
  t.equal(countAfterUnkeptConfirmation(), 201)
  t.end()
})

for (const mutation of journalMutations) {
  testOnce(`finds the planted bug: ${mutation.name}`, slow, (t) => {
    // An audit would repair the damage of some bugs.
    const faultsAt = (i: number): string[] => journaled(i, { ...mutation.journal, audit: false })
    const found = find(mutation, 400, faultsAt)
    t.notEqual(found, null, found === null ? 'no history up to 400 finds it' : `found by seed ${found}`)
    if (typeof found === 'number') t.deepEqual(faultsAt(found), [], 'without it that history passes')
    t.end()
  })
}
