/**
 * Makes the views of one list and schema: the same handle for the same field and key.
 */
import { check, text, type Rule } from '../base/option-rules.js'
import { FieldIndex, isFieldKey } from './field-index.js'
import { IdIndex } from './id-index.js'
import type { Source } from './rows.js'
import type { FieldKey, RowSelection } from './row-selection.js'
import { View } from './view.js'

const keyRule: Rule = ['a string, a number, a boolean or null', isFieldKey]

/** @internal */
export class ViewCache<Fields> {
  readonly #indexes = new Map<string, FieldIndex | IdIndex>()
  readonly #views = new WeakMap<RowSelection, View<Fields>>()

  constructor(private readonly source: Source<Fields>) {}

  /** @throws GossipError `ERR_OPTION` */
  open(field: string, key: unknown): View<Fields> {
    check('the field of where', text, field)
    check('the key of where', keyRule, key)
    const selection = this.#indexOf(field).select(key as FieldKey)
    const view = this.#views.get(selection) ?? new View(this.source, selection)
    this.#views.set(selection, view)
    return view
  }

  #indexOf(field: string): FieldIndex | IdIndex {
    const { list, reader } = this.source
    const index = this.#indexes.get(field) ?? (field === 'id' ? new IdIndex(list, reader) : new FieldIndex(list, reader, field))
    this.#indexes.set(field, index)
    return index
  }
}
