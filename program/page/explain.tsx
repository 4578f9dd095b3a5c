/**
 * Shows in a dialog which peers hold the changes of a name, and why the others do not.
 */
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import type { Explanation } from '../../lib/host/store/explanation.js'
import { groupPending } from '../common/pending.js'
import type { Row } from '../http/routes/status.js'
import { get } from './api.js'
import { Foreign } from './foreign.js'

/** The shortest pause between two requests. */
const refreshMs = 1_000

type Title = Pick<Row, 'kind' | 'name'>

/** The last answer of the host, or why there is none. `found` lacks a name that has expired. */
type Outcome = { found: Explanation | undefined } | { fault: string }

/** Returns the dialog, which is null while closed, and a function that opens it for a name. */
export function useExplainDialog(base: string): [JSX.Element | null, (title: Title) => void] {
  const [title, setTitle] = useState<Title | null>(null)
  return [title === null ? null : <ExplainDialog base={base} title={title} onClose={() => setTitle(null)} />, setTitle]
}

/** The browser moves the focus into a modal dialog, closes it on Escape, and restores the focus. */
function ExplainDialog({ base, title, onClose }: { base: string; title: Title; onClose: () => void }): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null)
  useEffect(() => dialog.current?.showModal(), [])
  const outcome = useExplanation(base, title)
  return (
    <dialog class="explain" ref={dialog} aria-labelledby="explained" onClose={onClose}>
      <form method="dialog">
        <h2 id="explained">
          Who holds the {title.kind} <Foreign text={title.name} />?
        </h2>
        <button type="submit">Close</button>
      </form>
      <div aria-live="polite">
        {outcome === null
          ? <p class="empty">Asking the host…</p>
          : 'fault' in outcome
          ? <p class="fault">{outcome.fault}</p>
          : outcome.found === undefined
          ? <p class="empty">This host no longer holds the name.</p>
          : <Holders explanation={outcome.found} />}
      </div>
    </dialog>
  )
}

/** Polls the host. A reason can change while the name does not, so no event announces it. */
function useExplanation(base: string, { kind, name }: Title): Outcome | null {
  const [outcome, setOutcome] = useState<Outcome | null>(null)
  useEffect(() => {
    const abort = new AbortController()
    let timer: ReturnType<typeof setTimeout> | undefined
    const load = async (): Promise<void> => {
      const startedAt = performance.now()
      const next = await get<{ value: Explanation[] }>(`${base}/explain?${new URLSearchParams({ name })}`, abort.signal).then(
        ({ value }) => ({ found: value.find((one) => one.kind === kind) }),
        (error: Error) => ({ fault: error.message })
      )
      if (abort.signal.aborted) return
      setOutcome(next)
      // A large set is costly to explain. The pause limits that work to a tenth of the host's time.
      timer = setTimeout(() => void load(), Math.max(refreshMs, 9 * (performance.now() - startedAt)))
    }
    void load()
    return () => {
      abort.abort()
      clearTimeout(timer)
    }
  }, [base, kind, name])
  return outcome
}

function Holders({ explanation: { cells, refused } }: { explanation: Explanation }): JSX.Element {
  const groups = groupPending(cells)
  const holders = (cells[0]?.heldBy ?? []).filter((host) => cells.every(({ heldBy }) => heldBy.includes(host))).sort()
  const codes = [...new Set(refused.map(({ code }) => code))]
  return (
    <ul>
      {groups.map(({ host, why, summary, reason }) => (
        <li key={`${host}\n${why}`}>
          <b class="catching">
            <Foreign text={host} />
          </b>{' '}
          {summary}.{' '}
          <p>
            {reason} <small>({why})</small>
          </p>
        </li>
      ))}
      {holders.map((host) => (
        <li key={host}>
          <b class="live">
            <Foreign text={host} />
          </b>{' '}
          holds every change.
        </li>
      ))}
      {groups.length + holders.length === 0 && <li class="empty">No peer is connected, and no expected peer lacks a change.</li>}
      {codes.length > 0 && <li class="fault">This host refused changes of the name ({codes.join(', ')}).</li>}
    </ul>
  )
}
