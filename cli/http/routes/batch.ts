/**
 * Serves `/batch`: many increments and a position, written atomically in one turn.
 *
 * A position is a register that records how far an input was read. A repeated batch changes nothing
 * and gets the same answer, so a client can retry safely.
 */
import { shown } from '../../../lib/base/errors.js'
import type { Json } from '../../../lib/base/json.js'
import { readOwn } from '../../../lib/host/core/inspect.js'
import type { Store } from '../../../lib/host/store/store.js'
import { together } from '../../../lib/host/store/dry-run.js'
import { commitTogether } from '../../../lib/host/store/commit-together.js'
import { batchNamesMax } from '../../common/limits.js'
import { checkName, checkWriter, fields, Refusal, wrongField, type Request, type Route } from '../answer.js'
import { bodyFieldsOf } from '../api/table.js'

/** How far an input was read. */
export type Position = { name: string; before: Json; after: Json }

export function batchRoute(store: Store): Route {
  return (request) => (request.path.length === 1 && request.path[0] === 'batch' ? answer(store, request) : null)
}

async function answer(store: Store, request: Request): Promise<{ json: unknown }> {
  checkWriter(request)
  const given = await fields(request, bodyFieldsOf('/batch'))
  const counts = countsOf(given.get('counts'))
  const position = positionOf(given.get('position'))
  for (const name of [...counts.keys(), position?.name]) checkName(request, name)
  if (position !== null && counts.size > 0 && same(position.before, position.after))
    throw new Refusal(
      400,
      'the position must move, or the batch looks like a repeat: make after differ from before; nothing was counted.'
    )
  const register = position === null ? null : store.register(position.name)
  if (register !== null && position !== null) {
    // At a signed host, anybody may write a shared register.
    const now = readOwn(store.core, () => register.value) ?? null
    if (same(now, position.after)) return { json: { taken: true, coherent: store.coherent } }
    if (!same(now, position.before)) {
      throw new Refusal(
        409,
        `the position of "${position.name}" differs: this host lost its state, or another process reads the same input.`,
        'position'
      )
    }
  }
  together(store, () => {
    for (const [name, by] of counts) store.counter(name).increment(by)
    // The position is last: a peer that has only a part may repeat counts, but never loses them.
    // It never expires, or the whole input would be counted again.
    if (position !== null) register?.write(position.after, { expire: 'never' })
  })
  const counters = [...counts.keys()].map((text) => ({ kind: 'counter', text }))
  commitTogether(store, position === null ? counters : [...counters, { kind: 'register', text: position.name }])
  return { json: { taken: true, coherent: store.coherent } }
}

/** Returns the sum for each counter, so that a repeated name is written once. */
function countsOf(given: unknown): Map<string, number> {
  if (!Array.isArray(given)) throw wrongField('counts', 'an array of pairs like ["calls", 1]', given)
  if (given.length > batchNamesMax) {
    throw new Refusal(400, `counts are an array of at most ${batchNamesMax} pairs; nothing was counted.`)
  }
  const counts = new Map<string, number>()
  for (const pair of given as unknown[]) {
    if (!Array.isArray(pair) || pair.length > 2) throw wrongField('a count', 'a pair of a name and a whole number', pair)
    const [name, by] = pair as unknown[]
    if (typeof name !== 'string') throw wrongField('the name of a count', 'a string', name)
    if (!Number.isSafeInteger(by)) throw wrongField(`the count of ${shown(name)}`, 'a whole number', by)
    const sum = (counts.get(name) ?? 0) + (by as number)
    if (!Number.isSafeInteger(sum)) {
      throw new Refusal(
        409,
        `the counts of ${JSON.stringify(name)} add up to more than 2^53 - 1; nothing was counted.`
      )
    }
    counts.set(name, sum)
  }
  return counts
}

function positionOf(given: unknown): Position | null {
  if (given === undefined || given === null) return null
  if (typeof given !== 'object' || Array.isArray(given)) throw wrongField('position', 'an object', given)
  const { name, before, after, ...rest } = given as Partial<Position>
  if (name === undefined || before === undefined || after === undefined || Object.keys(rest).length > 0) {
    throw new Refusal(400, 'a position needs name, before and after, and takes no other field.')
  }
  if (typeof name !== 'string') throw wrongField('the name of a position', 'a string', name)
  return { name, before, after }
}

function same(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b)
}
