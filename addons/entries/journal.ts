/**
 * Public API of `pull-gossip/journal`: journals in files.
 */
export { renew } from '../journal/renew/renew.js'
export { openJournal } from '../journal/open.js'
/** @internal */
export { journalIn } from '../journal/open.js'
export type { JournalOptions } from '../journal/open.js'
export type { Renewed, RenewOptions, RenewProgress } from '../journal/renew/options.js'
export { check } from '../journal/file/check.js'
export type { Checked } from '../journal/file/check.js'
export { journalFaults } from '../journal/conformance.js'
export type { JournalSubject } from '../journal/conformance.js'
export type { Done, Durable, Entry, Journal, Source } from '../../lib/protocol/persistence/journal.js'
