/**
 * Serves `/budgets/NAME`: grant, spend and reclaim.
 *
 * A request can wait for rights that other hosts hold, and for their acknowledgements.
 */
import { Waiters } from '../../../lib/base/wait.js'
import { isGossipError } from '../../../lib/base/errors.js'
import { isWhole } from '../../../lib/base/limits.js'
import { budget, type Budget } from '../../../addons/entries/kinds.js'
import type { Store } from '../../../lib/host/store/store.js'
import { realTime } from '../../../lib/base/time.js'
import { fields, Refusal, unlessAborted, writing, wrongField, type Answer, type Request } from '../answer.js'
import { bodyFieldsOf } from '../api/table.js'
import { IdempotencyNote, noteFields, writeOnce, type Repeated } from './idempotent-writes.js'
import { expiryOf, reading } from './value-answer.js'
import { ending } from './values.js'

/** How often a request that waits for rights asks other hosts again. */
const askAgainMs = 1_000

/** How long a write waits for acknowledgements. It is below the timeout of clients. */
const confirmMs = 3_000

/** The actions on a budget, each with the other fields that its request may have. */
const actions = { grant: ['expire', 'peers', ...noteFields], spend: ['waitMs', 'peers', ...noteFields], reclaim: [] as string[] }

type Action = keyof typeof actions

export async function budgets(store: Store, name: string, request: Request): Promise<Answer> {
  const held = store.use(budget, name)
  const answer = (more: object = {}): Answer => ({
    json: { ...reading(store, name, held.value), granted: held.granted, ...expiryOf(held), ...more }
  })
  if (!writing(request)) return answer()
  const given = await fields(request, bodyFieldsOf('/budgets/{name}'))
  const action = actionOf(given)
  if (action === 'reclaim') return answer({ reclaimed: held.reclaim() })
  const [amount, peers] = [given.get(action) as number, given.get('peers') as number | undefined]
  const note = IdempotencyNote.of(store, given, { budget: name, [action]: amount })
  if (action === 'grant') {
    const repeated = writeOnce(store, note, () => void held.grant(amount, ending(given)))
    return await unconfirmed(store, peers, note !== null, request) ?? answer(repeated)
  }
  const spending = { amount, waitMs: given.get('waitMs') as number | undefined, signal: request.signal }
  const outcome = note === null ? { spent: await spend(held, spending) } : await spendOnce(held, note, spending)
  if (!outcome.spent) return { ...answer(outcome), refuses: true }
  return await unconfirmed(store, peers, note !== null, request) ?? answer(outcome)
}

/**
 * Returns the action of a request.
 *
 * @throws Refusal unless there is exactly one action, and all other fields fit it.
 */
function actionOf(given: ReadonlyMap<string, unknown>): Action {
  const [action, ...more] = (Object.keys(actions) as Action[]).filter((one) => given.has(one))
  if (action === undefined || more.length > 0) {
    throw new Refusal(400, 'give one of grant, spend and reclaim; nothing was changed.')
  }
  for (const [field, value] of given) {
    if (field === action || actions[action].includes(field) || (field === 'expire' && value === null)) continue
    const others = (Object.keys(actions) as Action[]).filter((one) => actions[one].includes(field))
    throw new Refusal(400, `${field} goes with ${others.join(' and ')}; nothing was changed.`)
  }
  const [waitMs, peers] = [given.get('waitMs'), given.get('peers')]
  if (action === 'reclaim' && given.get(action) !== true) throw wrongField('reclaim', 'true', given.get(action))
  if (peers !== undefined && !isWhole(peers)) throw wrongField('peers', 'a whole number above zero', peers)
  if (waitMs !== undefined && !(typeof waitMs === 'number' && waitMs >= 0)) {
    throw wrongField('waitMs', 'a number of milliseconds', waitMs, 'ERR_OPTION')
  }
  return action
}

/** Waits until `peers` hosts acknowledge the write. Returns null then, or else an error answer. */
async function unconfirmed(
  store: Store,
  peers: number | undefined,
  hasNote: boolean,
  { signal }: Request
): Promise<Answer | null> {
  if (peers === undefined) return null
  try {
    await unlessAborted(signal, store.settled({ peers, timeoutMs: confirmMs }))
    return null
  } catch (error) {
    const code = isGossipError(error) ? error.code : 'failed'
    const next = hasNote
      ? 'Send it again with the same once, or check it later'
      : 'Do not send it again, since it would count twice: check it later'
    const message = `the write was made, but fewer than ${peers} other hosts have confirmed it. ${next}.`
    return { status: code === 'ERR_TIMEOUT' ? 504 : 503, json: { code, message, written: true } }
  }
}

type Spending = { amount: number; waitMs: number | undefined; signal: AbortSignal }

async function spend(held: Budget, { amount, waitMs, signal }: Spending): Promise<boolean> {
  return waitMs === undefined ? held.spend(amount) : held.spend(amount, { timeoutMs: waitMs, signal })
}

/**
 * Spends and writes the note in one turn. Checks the note before each attempt, because a duplicate
 * of the request may be waiting too.
 */
async function spendOnce(
  held: Budget,
  note: IdempotencyNote,
  { amount, waitMs = 0, signal }: Spending
): Promise<Repeated & { spent: boolean }> {
  const attempt = (): (Repeated & { spent: boolean }) | false => {
    if (note.isWritten) return { spent: true, repeated: true }
    if (isWhole(amount) && held.available >= amount) return { spent: note.writeBefore(() => held.spend(amount)) }
    // This `spend` never succeeds. It throws for an invalid amount, or asks other hosts for rights.
    held.spend(amount)
    return false
  }
  const lastAttempt = (): Repeated & { spent: boolean } => attempt() || { spent: false }
  signal.throwIfAborted()
  if (waitMs === 0) return lastAttempt()
  const waiters = new Waiters(realTime)
  // An attempt writes, so it runs after the listeners of the change.
  const review = (): void => queueMicrotask(() => waiters.review())
  held.on('change', review)
  return waiters.waitUntil(attempt, { timeoutMs: waitMs, onTimeout: lastAttempt, pollMs: askAgainMs, signal })
    .finally(() => held.off('change', review))
}
