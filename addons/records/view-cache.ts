/**
 * Makes the views of one list and schema: the same handle for the same field and key.
 */
import { check, text, type Rule } from '../../lib/base/option-rules.js'
import { FieldIndex } from './field-index.js'
import { IdIndex } from './id-index.js'
import { IndexBuild } from './index-build.js'
import { likelyFieldsMax, likelyFieldsOf } from './likely-fields.js'
import type { Source } from './rows.js'
import { isFieldKey, type FieldKey, type RowSelection } from './row-selection.js'
import { View } from './view.js'

const keyRule: Rule = ['a string, a number, a boolean or null', isFieldKey]

/** @internal */
export class ViewCache<Fields> {
  readonly #indexes = new Map<string, FieldIndex | IdIndex>()
  readonly #views = new WeakMap<RowSelection, View<Fields>>()
  /** Only the first build has guessed fields. */
  #firstBuild: IndexBuild | null = null
  #lastBuild: IndexBuild | null = null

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
    const guessed = this.#firstBuild?.indexes.find((index) => index.field === field)
    const index = guessed ?? addIndex(this.#nextBuild(), field)
    index.open()
    return index
  }

  /** Returns a build that has not begun. All fields that are opened until it begins share it. */
  #nextBuild(): IndexBuild {
    if (this.#lastBuild?.isBegun === false) return this.#lastBuild
    const { list, reader } = this.source
    const build: IndexBuild = new IndexBuild(list, reader, () => {
      if (build === this.#firstBuild) addLikelyIndexes(build)
    })
    this.#firstBuild ??= build
    this.#lastBuild = build
    return build
  }
}

function addIndex(build: IndexBuild, field: string): FieldIndex {
  const index = new FieldIndex(build, field)
  build.add(index)
  return index
}

function addLikelyIndexes(build: IndexBuild): void {
  const fields = likelyFieldsOf(build.list).filter((field) => !build.indexes.some((index) => index.field === field))
  for (const field of fields.slice(0, likelyFieldsMax)) addIndex(build, field)
}
