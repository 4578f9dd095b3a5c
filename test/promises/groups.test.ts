/**
 * Holds the stores of `createGroups` to the promises of a store.
 */
import { slow } from '../support/slow.js'
import { cases, testPromises } from './suite.js'

// Groups have one pub: a second stream ends the first.
const played = cases.filter(({ name }) => !name.includes('two pubs'))

testPromises({ name: 'a group of createGroups', mode: 'group', openRooms: 2, isDevice: true }, slow, played)
