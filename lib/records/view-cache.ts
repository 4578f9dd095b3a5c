/**
 * Makes the views of one list and schema: the same handle for the same field and key.
 */
import { check, text, type Rule } from '../base/option-rules.js'
import { FieldIndex, isFieldKey, shortRowsMax } from './field-index.js'
import { IdIndex } from './id-index.js'
import { IndexBuild } from './index-build.js'
import type { List } from './list.js'
import type { Source } from './rows.js'
import type { FieldKey, RowSelection } from './row-selection.js'
import { isPlainObject } from './schema.js'
import { View } from './view.js'

const keyRule: Rule = ['a string, a number, a boolean or null', isFieldKey]

/** The ID of a signed row has 83 characters. */
const likelyCharsMax = 100
/** A longer array is rather a drawing or a vector than a list of tags, and each element would cost an entry. */
const likelyKeysMax = 16
const likelyFieldsMax = 4
const sampleStride = 61

/** @internal */
export class ViewCache<Fields> {
  readonly #indexes = new Map<string, FieldIndex | IdIndex>()
  readonly #views = new WeakMap<RowSelection, View<Fields>>()
  /** Also those of fields that have no view yet. */
  readonly #fieldIndexes = new Map<string, FieldIndex>()
  #build: IndexBuild | null = null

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
    const index = this.#indexes.get(field) ?? (field === 'id' ? new IdIndex(list, reader) : this.#openIndex(field))
    this.#indexes.set(field, index)
    return index
  }

  #openIndex(field: string): FieldIndex {
    const index = this.#fieldIndexes.get(field) ?? this.#addIndex(field)
    index.open()
    return index
  }

  /** The fields that are added before a build begins share it. */
  #addIndex(field: string): FieldIndex {
    const { list, reader } = this.source
    const isFirst = this.#build === null
    if (this.#build?.isBegun !== false) this.#build = new IndexBuild(list, reader, () => isFirst && this.#addLikelyIndexes())
    const index = new FieldIndex(this.#build, field)
    this.#fieldIndexes.set(field, index)
    return index
  }

  /** Reading a row costs ten times as much as hashing one more field. So the first build takes the likely fields too. */
  #addLikelyIndexes(): void {
    const fields = likelyFieldsOf(this.source.list).filter((field) => !this.#fieldIndexes.has(field))
    for (const field of fields.slice(0, likelyFieldsMax)) this.#addIndex(field)
  }
}

/** The fields that hold only a few short keys in a sample of a long list's newest rows. */
function likelyFieldsOf(list: List): string[] {
  if (list.keys.size <= shortRowsMax) return []
  const areShort = new Map<string, boolean>()
  const isShort = (value: unknown): boolean => isFieldKey(value) && String(value).length <= likelyCharsMax
  const areFewAndShort = (keys: unknown[]): boolean => keys.length <= likelyKeysMax && keys.every(isShort)
  let count = 0
  for (const key of list.keys.fromLast()) {
    count += 1
    if (count > shortRowsMax) break
    const row = count % sampleStride === 1 ? list.peekAt(key).merged : undefined
    for (const [field, value] of isPlainObject(row) ? Object.entries(row) : [])
      areShort.set(field, areShort.get(field) !== false && areFewAndShort([value].flat()))
  }
  return [...areShort].flatMap(([field, isLikely]) => (isLikely ? field : []))
}
