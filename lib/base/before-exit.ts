/**
 * Warns when Node is about to exit because nothing is left to do, although a call still waits or
 * a write is not delivered.
 */
import { realTime, type Time } from './time.js'
import { warn } from './warn.js'

type Process = Partial<Record<'on' | 'off', (event: string, listener: () => void) => unknown>>

type Explain = () => string | null

/** One entry for each pending call. All share one listener, because Node warns of more than ten. */
const pending = /* @__PURE__ */ new Set<{ explain: { deref(): Explain | undefined }; textIfCollected: string | null }>()

/**
 * Warns with the result of `explain`, unless it is null, if the process runs out of work. Returns a
 * function that cancels this. A host in virtual time has no work in the process, and so never warns.
 *
 * Only the returned function holds `explain`, so that a dropped host can be garbage-collected.
 */
export function warnBeforeExit(time: Time, explain: Explain, textIfCollected: string | null): () => void {
  const entry = { explain: typeof WeakRef === 'function' ? new WeakRef(explain) : { deref: () => explain }, textIfCollected }
  if (time === realTime && pending.add(entry).size === 1) listen('on')
  const cancel = (): void => {
    if (pending.delete(entry) && pending.size === 0) listen('off')
  }
  return Object.assign(cancel, { explain })
}

function warnOfAll(): void {
  // `explain` may call a listener that begins another wait.
  const entries = [...pending]
  pending.clear()
  listen('off')
  const texts = new Set(entries.flatMap(({ explain, textIfCollected }) => (explain.deref() ?? (() => textIfCollected))() ?? []))
  for (const text of texts) warn(`The process is exiting, although ${text}`)
}

function listen(method: keyof Process): void {
  try {
    const { process } = globalThis as { process?: Process }
    process?.[method]?.('beforeExit', warnOfAll)
  } catch {
    // Some sandboxes have a `process` whose methods throw. They have no such event either.
  }
}
