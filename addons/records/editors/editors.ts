/**
 * Reads and writes the edits that other people make to a signed row.
 *
 * A field shows the latest edit that one of its editors has made on top of the author's present value.
 *
 * 1. An editor writes `[base, value]` to a register that everybody may write (format.ts). `base` is the stamp of
 *    the author's own edit of that field, or 0. So each edit by the author ends all that came before it.
 * 2. Readers skip the writes of people whom the row does not name, and values that the schema rejects.
 * 3. A write is dated above those of the other editors, and ignores the dates of strangers. Hosts refuse a
 *    stamp that is over a day ahead of their clocks, so a higher stamp is always accepted soon.
 */
import { GossipError, shown } from '../../../lib/base/errors.js'
import { copyOf, type Json } from '../../../lib/base/json.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import { editorsPrefix, fieldName } from '../format.js'
import { portOf, stampsPerMs, together, writesOf, type BasicStore, type Identity, type Port, type SignedWrite } from '../port.js'
import { isPlainObject, ownField, validate, type StandardSchema } from '../schema.js'
import { edited, type Plan } from '../update-planner.js'

export const everybody = '*'

type Fields = Record<string, unknown>

/** `value` is `[value]`, or `[]` for a removed field. */
type Edit = { field: string; identity: Identity; stamp: number; value: Json[] }

/** The editors of one list. `row` is always the name of a row, and `own` the row as its author has it. */
export class Editors {
  readonly #port: Port
  /** Where edits of two fields exclude each other, the earlier field wins. So named editors come first. */
  readonly fields: readonly string[]

  constructor(
    private readonly store: BasicStore,
    private readonly schema: StandardSchema,
    private readonly rules: ReadonlyMap<string, string>
  ) {
    this.#port = portOf(store)
    const rankOf = (field: string): number => Number(rules.get(field) === everybody)
    this.fields = [...rules.keys()].sort().sort((a, b) => rankOf(a) - rankOf(b))
  }

  /** Returns the row with the edits that it shows, and who has made them. */
  merge(row: string, own: unknown): { merged: unknown; editedBy: Record<string, Identity> } {
    const edits = isPlainObject(own) ? this.#shownEdits(row, own) : []
    const editedBy = Object.fromEntries(edits.map(({ field, identity }) => [field, identity]))
    return { merged: edits.length === 0 ? own : applied(own as Fields, edits), editedBy }
  }

  /** Returns the edits that a row shows, for its author to write as her own. */
  adopted(row: string, own: Fields): Plan['edits'] {
    return this.#shownEdits(row, own).map(({ field, value }) => [field, value])
  }

  /**
   * Returns the shown edits that the author must write beside her `changes`: those of editors whom the row
   * will no longer name, or all if the row would be invalid without them, because an editor can take an edit back.
   */
  adoptedBeside(row: string, own: Fields, changes: Plan['edits']): Plan['edits'] {
    const edits = this.#shownEdits(row, own).filter(({ field }) => changes.every(([changed]) => changed !== field))
    if (changes.length === 0 || edits.length === 0) return []
    const after = applied(own, changes.map(([field, value]) => ({ field, value })))
    const due = this.#fits(after, []) ? edits.filter(({ field, identity }) => !this.#editorTestOf(after, field)(identity)) : edits
    return due.map(({ field, value }) => [field, value])
  }

  /** Writes all edits of another person's row under one stamp, or none. Throws `ERR_RIGHT`, or like a register's `write`. */
  write(row: string, own: Fields, edits: Plan['edits']): void {
    const [store, port] = [this.store, this.#port]
    const [denied] = edits.find(([field]) => !this.#editorTestOf(own, field)(port.identity as Identity)) ?? []
    if (denied !== undefined) {
      const problem = `the row does not name this identity as an editor of ${shown(denied)}`
      throw new GossipError('ERR_RIGHT', `${problem}; nothing was changed. Ask the row's author.`)
    }
    // Another device erases an outdated edit with its stamp plus 1 (watch-edits.ts), which must lose against this one.
    const stamps = edits.map(([field]) => this.#stampToExceed(row, own, field) + 2)
    const stamp = Math.max(Math.floor(port.clock()) * stampsPerMs, ...stamps)
    const expire = store.register(row).expire ?? 'never'
    together(store, () => {
      for (const [field, value] of edits) {
        const name = fieldName(row, field)
        store.register(editorsPrefix + name).writeAt(stamp, [port.stampOf(name), ...value], { expire })
      }
    })
  }

  #stampToExceed(row: string, own: Fields, field: string): number {
    const [port, name] = [this.#port, editorsPrefix + fieldName(row, field)]
    const rival = this.#editsOf(row, own, field).find(({ identity }) => identity !== port.identity)
    // This host's last write is simply overwritten if peers refuse it, because its clock was far ahead.
    const ours = writesOf(this.store, name, (identity) => identity === port.identity)
      .find(({ isOwn, stamp }) => !isOwn || port.acceptsStamp(name, stamp))
    return Math.max(rival?.stamp ?? 0, ours?.stamp ?? 0)
  }

  #editorTestOf(own: Fields, field: string): (identity: Identity) => boolean {
    const source = this.rules.get(field)
    if (source === everybody) return () => true
    const named = source === undefined ? [] : ownField(own, source)
    return (identity) => named === identity || (Array.isArray(named) && named.includes(identity))
  }

  /** The last edit of each editor of a field, if it was made on the author's present value. The latest comes first. */
  #editsOf(row: string, own: Fields, field: string): Edit[] {
    const [port, name, isEditor] = [this.#port, fieldName(row, field), this.#editorTestOf(own, field)]
    const writes = writesOf(this.store, editorsPrefix + name, (identity) => isEditor(identity) && !port.hidden.has(identity))
    const base = writes.length === 0 ? 0 : port.stampOf(name)
    return writes.flatMap((write) => {
      const [itsBase, ...value] = partsOf(write)
      return itsBase === base && value.length <= 1 ? [{ field, identity: write.identity, stamp: write.stamp, value }] : []
    })
  }

  /**
   * The latest edit of each field. If the schema rejects these together, it tries those of each editor together,
   * because they may need each other. Each field that is left gets its latest edit that fits.
   */
  #shownEdits(row: string, own: Fields): Edit[] {
    const all = this.fields.flatMap((field) => this.#editsOf(row, own, field))
    const latest = all.filter(({ field }, i) => field !== all[i - 1]?.field)
    if (latest.length === 0 || this.#fits(own, latest)) return latest
    const byEditor = [...new Set(latest.map(({ identity }) => identity))].map((one) =>
      latest.filter(({ identity }) => identity === one)
    )
    const chosen: Edit[] = []
    for (const edits of [...byEditor, ...all.map((edit) => [edit])]) {
      const isOpen = !chosen.some(({ field }) => edits.some((edit) => edit.field === field))
      if (isOpen && this.#fits(own, [...chosen, ...edits])) chosen.push(...edits)
    }
    return chosen
  }

  #fits(own: Fields, edits: readonly Edit[]): boolean {
    // A schema may modify its input.
    return !validate(this.schema, copyOf(applied(own, edits) as Json)).issues
  }
}

/** The base and the value of an edit. Empty for any other JSON, such as the null of an erased edit. */
export function partsOf({ text }: SignedWrite): Json[] {
  const edit = parseJson(text ?? 'null')
  return Array.isArray(edit) ? edit as Json[] : []
}

function applied(own: Fields, edits: readonly Pick<Edit, 'field' | 'value'>[]): Fields {
  return edited(own, edits.map(({ field, value: [value] }) => [field, value]))
}
