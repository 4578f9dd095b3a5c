/**
 * Holds 200 open rooms of one stream to the promises of a store.
 *
 * A case takes two seconds here. So the cases are shared out like random histories: each run of CI
 * plays another tenth, and this file alone plays all.
 */
import { knownSeeds, seedsOf } from '../sim/seeds.js'
import { slow } from '../support/slow.js'
import { cases, testPromises } from './suite.js'

/** These failed while rooms beyond `sessionsMax` took turns, so CI always plays them. */
const known = knownSeeds(...cases.flatMap(({ name }, i) => (/when it is idle|of the same turn/.test(name) ? [i] : [])))
const drawn = seedsOf(cases.length).map((seed) => seed % cases.length)
const casesAt = (indexes: number[]): typeof cases => cases.filter((_, i) => indexes.includes(i))

testPromises({ name: 'one of 200 rooms', mode: 'plain', openRooms: 200 }, slow, casesAt([...known, ...drawn]))
testPromises({ name: 'one of 200 groups', mode: 'group', openRooms: 200 }, slow, casesAt(drawn))
