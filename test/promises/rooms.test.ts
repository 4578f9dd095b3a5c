/**
 * Holds a host's only room to the promises of a store.
 */
import { slow } from '../support/slow.js'
import { testPromises } from './suite.js'

testPromises({ name: 'a room', mode: 'plain', openRooms: 1 })
testPromises({ name: 'a signed room', mode: 'signed', openRooms: 1 }, slow)
testPromises({ name: "a group's room", mode: 'group', openRooms: 1 }, slow)
