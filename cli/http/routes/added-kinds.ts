/**
 * Serves `/budgets/NAME`, `/windows/NAME` and `/distinct/NAME`. GET reads, and POST writes.
 */
import type { Store } from '../../../lib/host/store/store.js'
import { budget, distinct, expiringCounter, expiringRegister, slidingWindow } from '../../../addons/entries/kinds.js'
import { titleOf } from '../../../addons/kinds/window/window-kind.js'
import { isCount, isWhole } from '../../../lib/base/limits.js'
import { kinds, paths, signedKinds } from '../../common/kinds.js'
import { fields, Refusal, writing, wrongField, type Answer, type Request, type Route } from '../answer.js'
import { bodyFieldsOf, parametersOf } from '../api/table.js'
import { budgets } from './budgets.js'
import { Query } from '../query.js'
import { expiryOf, reading } from './value-answer.js'
import { ending, named } from './values.js'

/** The optional kinds that the program adds to its store. */
export const addedKinds = [budget, distinct, slidingWindow, expiringCounter, expiringRegister]

/** Those of them that a signed store can have. */
export const addedSignedKinds = [slidingWindow]

/** The span of a window for which a request names none. */
export const defaultSpanMs = 60_000

export function addedRoutes(store: Store): Route[] {
  return [
    named('budgets', (name, request) => budgets(store, name, request)),
    named('windows', (name, request) => windows(store, name, request)),
    named('distinct', (name, request) => distincts(store, name, request))
  ]
}

/** Routes that refuse the kinds which a signed store cannot have. */
export function signedRefusals(): Route[] {
  return kinds.filter((kind) => !signedKinds.includes(kind)).map((kind) =>
    named(paths[kind], () => {
      const problem = `a signed host has no /${paths[kind]}, because any identity could falsify their values`
      const advice = 'Use counters, registers, sets or windows, or a host without --identity-file.'
      throw new Refusal(400, `${problem}; nothing was changed. ${advice}`, 'ERR_OPTION')
    })
  )
}

/** Returns the name that users see. One window has several names in the log. */
export function shownName(kind: string, text: string): string {
  return kind === slidingWindow.kind ? titleOf(text) : text
}

async function windows(store: Store, name: string, request: Request): Promise<Answer> {
  const spanMs = new Query(request.query, parametersOf('/windows/{name}')).whole('spanMs', defaultSpanMs, Number.MAX_SAFE_INTEGER)
  const held = store.use(slidingWindow, name, { spanMs })
  if (!writing(request)) return { json: reading(store, name, held.value) }
  const given = await fields(request, bodyFieldsOf('/windows/{name}'))
  const [amount = 1, max] = [given.get('add') as number | undefined, given.get('max')]
  if (max !== undefined && !isCount(max)) throw wrongField('max', 'a whole number from 0 on', max)
  // An invalid amount is passed on, so that the window throws its own error.
  const refuses = max !== undefined && isWhole(amount) && held.value + amount > max
  if (!refuses) held.add(amount)
  return { json: { ...reading(store, name, held.value), ...(max === undefined ? {} : { added: !refuses }) }, refuses }
}

async function distincts(store: Store, name: string, request: Request): Promise<Answer> {
  const held = store.use(distinct, name)
  if (writing(request)) {
    const given = await fields(request, bodyFieldsOf('/distinct/{name}'))
    const texts = given.get('add')
    if (!Array.isArray(texts)) throw wrongField('add', 'an array of strings', texts)
    for (const one of texts) if (typeof one !== 'string') throw wrongField('each element of add', 'a string', one)
    if (texts.length > 0) held.addAll(texts as string[], ending(given))
  }
  return { json: { ...reading(store, name, held.value), ...expiryOf(held) } }
}
