/**
 * Holds single stores to the promises of a store.
 */
import { slow } from '../support/slow.js'
import { testPromises } from './suite.js'

testPromises({ name: 'a store', mode: 'plain', openRooms: 0 })
testPromises({ name: 'a signed store', mode: 'signed', openRooms: 0 }, slow)
testPromises({ name: 'a group', mode: 'group', openRooms: 0 }, slow)
