/**
 * Implements `withEditors`: checks its rules, and attaches the code for editors to a schema. Lists import
 * only the types of this folder, so an app without editors loads none of it.
 */
import { misuse, shown, wrongOption } from '../../../lib/base/errors.js'
import { check } from '../../../lib/base/option-rules.js'
import { isReserved } from '../format.js'
import type { BasicStore, Identity } from '../port.js'
import type { RowIndex } from '../row-index.js'
import { checkSchema, isPlainObject, type StandardSchema } from '../schema.js'
import type { FieldOf } from '../view.js'
import { Editors, everybody } from './editors.js'
import { watchEdits } from './watch-edits.js'

/** For each field that others may edit: the field that holds their identity or identities, or `'*'` for everybody. */
export type EditorRules<Fields> = { readonly [Field in FieldOf<Fields>]?: FieldOf<Fields> | '*' }

/** What each row of a list with editors has beside its fields. */
export type Edited<Fields> = {
  /** The proven editor of each field that does not show the author's value. */
  readonly $editedBy: { readonly [Field in keyof Fields]?: Identity }
}

/** @internal What `records` finds in the `~standard` of a schema with editors. `schema` is the one that `records` was given. */
export type EditorsPart = {
  openEditors?(store: BasicStore, index: RowIndex, schema: StandardSchema): Editors
}

/**
 * Returns a schema for the rows of a signed store in which other people may edit some fields. A field
 * shows the latest edit that one of its editors has made on top of the author's present value. Call
 * `withEditors` once, outside your components, and use the same rules at all hosts.
 *
 * @throws GossipError `ERR_OPTION` if an argument is not valid, or if a field that names editors has editors itself.
 * @example
 * ```ts
 * import { signedRecords, withEditors } from 'pull-gossip/records'
 * import { createStore } from 'pull-gossip'
 * import { createKeys, signed } from 'pull-gossip/signed'
 * import { z } from 'zod'
 *
 * const Issue = withEditors(z.object({ assignee: z.string(), open: z.boolean() }), { open: 'assignee' })
 * await using store = createStore({ net: 'issues', signed: await signed({ keys: await createKeys(), follow: 'all' }) })
 * console.log(signedRecords(store, 'issue/', Issue).where('open', true).value.length) // prints: 0
 * ```
 */
export function withEditors<Input, Output>(
  schema: StandardSchema<Input, Output>,
  editors: EditorRules<NoInfer<Output>>
): StandardSchema<Input, Output & Edited<Output>> {
  checkSchema(schema ?? null)
  if ('openEditors' in schema['~standard']) throw misuse('this schema has editors already: pass all rules to one withEditors')
  check('the editors of withEditors', ["an object such as { open: 'assignee' }", isPlainObject], editors)
  const rules = new Map(Object.entries(editors as Record<string, string>))
  for (const [field, source] of rules) {
    if (isReserved(field)) throw misuse(`withEditors cannot name ${shown(field)}, because no row stores that field: leave it out`)
    if (typeof source !== 'string' || isReserved(source) || (source !== everybody && rules.has(source)))
      throw wrongOption(`the editors of ${shown(field)}`, "'*', or the name of a field that only the author may edit", source)
  }
  const part: EditorsPart = {
    openEditors(store, index, outer) {
      if (index.port.identity === null)
        throw misuse('withEditors needs a signed store, because everybody may edit every row of any other: pass the plain schema')
      watchEdits(index)
      return new Editors(store, outer, rules)
    }
  }
  return { '~standard': { ...schema['~standard'], ...part } } as StandardSchema<Input, Output & Edited<Output>>
}
