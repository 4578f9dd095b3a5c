/**
 * Public API of `pull-gossip/records`.
 */
export { asStored } from '../records/as-stored.js'
export { withEditors, type Edited, type EditorRules } from '../records/editors/with-editors.js'
export { records, signedRecords, timeOf } from '../records/open.js'
export { presence } from '../records/presence/open.js'
export type { Presence } from '../records/presence/presence.js'
export type { InsertOptions, Place, Records, RowChanges, UpdateOptions } from '../records/records.js'
export type { ChangedRow } from '../records/row-feed.js'
export type { Authored, InvalidRow, Row } from '../records/row-reader.js'
export type { LiveRows } from '../records/rows.js'
export type { SchemaIssue, StandardSchema, Validated } from '../records/schema.js'
export type { FieldKey } from '../records/row-selection.js'
export type { FieldOf, KeyIn, KeyOf, LiveValue, View } from '../records/view.js'
