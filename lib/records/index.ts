/**
 * Public API of `pull-gossip/records`.
 */
export { asStored } from './as-stored.js'
export { records, signedRecords } from './open.js'
export { presence } from './presence/open.js'
export type { Presence } from './presence/presence.js'
export type { InsertOptions, Place, Records, RowChanges, UpdateOptions } from './records.js'
export type { Authored, InvalidRow, Row } from './row-reader.js'
export type { LiveRows } from './rows.js'
export type { SchemaIssue, StandardSchema, Validated } from './schema.js'
export type { FieldKey } from './selection.js'
export type { FieldOf, KeyIn, KeyOf, LiveValue, View } from './view.js'
