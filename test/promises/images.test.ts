/**
 * Holds stores that have started from an image to the promises of a store.
 */
import { slow } from '../support/slow.js'
import { cases, testPromises } from './suite.js'

/** These cases count all names or writes of a store, so their image is of an empty store. */
const countingAll = new RegExp([
  'when nothing was written',
  'only if that pub lacks a write',
  '^empties a name',
  '^removes names',
  '^subtracts once',
  '^tells listeners and queries only',
  '^ends iterators',
  '^shows the same records',
  '^stops the heartbeats'
].join('|'))

for (const mode of ['plain', 'signed'] as const) {
  const sort = { name: `a ${mode} store that has started from an image`, mode, openRooms: 0 }
  testPromises({ ...sort, imagedCounters: ['earlier'] }, slow, cases.filter(({ name }) => !countingAll.test(name)))
  testPromises({ ...sort, imagedCounters: [] }, slow, cases.filter(({ name }) => countingAll.test(name)))
}
