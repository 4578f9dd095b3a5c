/**
 * Judges a visitor's writes to the rows of a list by what its user did (spec/access.md, "Rows").
 *
 * An `update` writes one edit for each field, all with one stamp. To erase what they replace, it may
 * also write the row again, with copies of their values.
 */
import { isObject, type Json } from '../../../base/json.js'
import { parseJson } from '../../../base/parse-json.js'
import type { RegisterKind } from '../../kinds/register.js'
import { rowOf, updateOf } from '../../log/row-names.js'
import { checkTexts } from '../../replica/acceptance.js'
import type { Incoming } from '../../replica/incoming.js'
import type { Replica } from '../../replica/replica.js'
import type { Refusals } from '../refusals.js'
import type { Permit, Write } from './access.js'

type Rule = (write: Write) => boolean

/**
 * Whether a rule allows a write. A changed row counts as an edit of each field that differs, so a visitor
 * that may edit only some fields may write the row again, unless that `isExtending` its expiry.
 */
export function allowsByField(replica: Replica, write: Write, isExtending: boolean, allows: Rule): boolean {
  const { kind, name: row, value, author } = write
  const held = kind === 'register' && value !== undefined && rowOf(row) === row ? textOf(replica, row) : null
  if (held === null) return allows(write)
  const [before, after] = [editsIn(row, parseJson(held)), editsIn(row, value)]
  const names = [...new Set([...before.keys(), ...after.keys()])]
  const allowsEdit = (name: string): boolean => allows({ ...write, name, value: after.get(name) ?? [] })
  const changed = names.filter((name) => {
    const text = JSON.stringify(after.get(name) ?? [])
    return text !== JSON.stringify(before.get(name)) && text !== textOf(replica, name)
  })
  // Behind an edit, a copy decides nothing. It differs whenever its writer had not received that edit yet.
  if (allows(write)) return changed.every((name) => textOf(replica, name) !== null || allowsEdit(name))
  const hasEdited = (name: string): boolean =>
    replica.log.names.find(kind, name)?.cells().some((cell) => cell.author.host === author) === true
  return !isExtending && isObject(value) && changed.every(allowsEdit) && (names.some(hasEdited) || names.some(allowsEdit))
}

/** Judges the registers in one message together, so that an update is accepted whole or not at all. */
export class UpdateJudge {
  readonly #edits = new Map<string, Incoming[]>()
  readonly #verdicts = new Map<string, boolean>()

  constructor(
    private readonly replica: Replica,
    private readonly permit: Permit,
    private readonly refusals: Refusals,
    changes: readonly Incoming[]
  ) {
    for (const change of changes) {
      const update = updateIn(change)
      if (update === undefined || checkTexts(change, replica.limits) !== null) continue
      this.#edits.set(update, this.#edits.get(update) ?? []).get(update)?.push(change)
    }
  }

  /**
   * Whether the peer may send a change; undefined if the change is judged alone. Call it just before the change is
   * accepted, because a rule may read the row that the same message has brought.
   */
  judge(change: Incoming): boolean | undefined {
    const update = updateIn(change)
    if (update === undefined) return this.#mayCopyRefused(change) ? false : undefined
    const isAllowed = this.#verdicts.get(update) ??
      this.#edits.get(update)?.every((edit) => this.permit.canSendChange(this.replica, edit))
    if (isAllowed !== undefined) this.#verdicts.set(update, isAllowed)
    return isAllowed
  }

  /** Whether a change writes a held row again, after an edit of that row by its author was refused. */
  #mayCopyRefused({ author, seq, text, body }: Incoming): boolean {
    if (this.refusals.empty || rowOf(text) !== text || !Array.isArray(body) || body.length < 2) return false
    return textOf(this.replica, text) !== null &&
      this.refusals.all().some((one) =>
        one.code === 'right' && one.author === author.id && one.seq < seq && one.text.startsWith(`${text}.`)
      )
  }
}

function updateIn({ text, body }: Incoming): string | undefined {
  return Array.isArray(body) && body.length === 2 && typeof body[0] === 'number' ? updateOf(text, body[0]) : undefined
}

/** The edits that would give a row its fields and its position, by the names of their registers. */
function editsIn(row: string, value: unknown): Map<string, Json> {
  const fields = Object.entries(isObject(value) ? value : {}) as [string, Json][]
  const edits = new Map<string, Json>(fields.map(([field, one]) => [`${row}.${field}`, [one]]))
  edits.delete(`${row}.$edited`)
  if (edits.delete(`${row}.$at`)) edits.set(`${row}.`, (value as { $at: Json }).$at)
  return edits
}

function textOf(replica: Replica, text: string): string | null {
  const name = replica.log.names.find('register', text)
  return replica.nameRules.isLive(name) ? (replica.kind('register') as RegisterKind).latest(name) : null
}
