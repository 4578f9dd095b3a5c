/**
 * Public API of `pull-gossip/level`: journals in abstract-level databases, such as classic-level on
 * Node and browser-level in browsers.
 */
export { openLevel, type LevelOptions } from '../journal/level/open.js'
export { journalFaults } from '../journal/conformance.js'
export type { JournalSubject } from '../journal/conformance.js'
export type { LevelDatabase, LevelEncodings, LevelOperation } from '../journal/level/level-journal.js'
export type { Done, Durable, Entry, Journal, Source } from '../../lib/protocol/persistence/journal.js'
