/**
 * Checks that a store holds its rows as `JSON.stringify` writes them, which the search of views assumes.
 */
import assert from 'node:assert/strict'
import type { Store } from '../../../index.js'
import { asStored, records } from '../../../addons/entries/records.js'
import { countingSchema, longRows } from './lists.js'

/** Other writers of JSON, or of UTF-8, would spell these differently. */
export const oddTexts = [
  '',
  'a"b',
  '\\',
  '/',
  '<&>',
  'é',
  'e\u0301',
  '😀',
  '\ud800',
  '\n',
  '\0',
  '\x7f',
  '\u2028',
  '\ufeff',
  '\\u0061'
]

/** Writes each text into an inserted row, and into an edit. */
export function insertOddRows(store: Store): void {
  const list = records(store, 'odd/')
  for (const text of oddTexts) {
    list.insert({ text })
    list.update(list.insert({}), { text: [text] })
  }
}

/** Makes the list long, and throws unless each view finds its two rows without an index. */
export function assertSearchable(store: Store): void {
  const plain = records(store, 'odd/')
  for (let i = 0; i < longRows; i += 1) plain.insert({})
  const schema = countingSchema()
  const list = records(store, 'odd/', asStored(schema, ['text']))
  const found = oddTexts.map((text) => list.where('text', text).value.map((row) => row['text']))
  assert.deepEqual(found, oddTexts.map((text) => [text, [text]]))
  assert.ok(schema.reads < longRows / 10, `${schema.reads} rows were read, so the views have not searched`)
}
