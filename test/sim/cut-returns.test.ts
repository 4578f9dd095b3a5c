/**
 * Tests that a returning host gets all of a value that others have kept alive, wherever its catch-up is cut.
 */
import test from 'tape'
import { faultsOfCutReturns, type Return } from './cut-returns.js'

const cases: Record<string, Omit<Return, 'kind'>> = {
  'each change has its own frame': {},
  'a frame has a few changes': { batchBytes: 250 },
  'both hosts then restart': { restarts: true },
  'the host has written to it offline': { writesFirst: true },
  'the host forwards it over the line that is cut': { leaf: 'is cut' },
  'the host has written to it before, and forwards it over the line that is cut': {
    leaf: 'is cut',
    writers: ['edge', 'ann', 'hub']
  },
  'the host writes to it after the cut, and is cut again': { writesAfterCut: true, cutsTwice: true },
  'the host has forgotten its writers': { isAlone: true, writers: ['hub', 'ann', 'hub'] },
  'it has had many writes': { writers: Array.from({ length: 40 }, () => 'ann'), batchBytes: 600 },
  'the host still held it, and has a peer that is about to drop it': { leaf: 'stays connected', awayMinutes: 70 }
}

for (const kind of ['counter', 'set'] as const) {
  for (const [when, plan] of Object.entries(cases)) {
    test(`has all of a ${kind} after a cut catch-up when ${when}`, (t) => {
      t.deepEqual(faultsOfCutReturns({ kind, ...plan }), [])
      t.end()
    })
  }
}

const often = (host: string): string[] => Array.from({ length: 24 }, () => host)

const setCases: Record<string, Omit<Return, 'kind'>> = {
  'the host then compacts it': { churnsAfterCut: true, writers: often('ann') },
  'the host restarts, and then compacts it': { churnsAfterCut: true, restarts: true, writers: often('ann') },
  'its first element has kept it alive': { repeatsFirst: true, awayMinutes: 105, writers: ['hub', 'ann', ...often('hub')] }
}

for (const [when, plan] of Object.entries(setCases)) {
  test(`has all of a set after a cut catch-up when ${when}`, (t) => {
    t.deepEqual(faultsOfCutReturns({ kind: 'set', batchBytes: 400, ...plan }), [])
    t.end()
  })
}
