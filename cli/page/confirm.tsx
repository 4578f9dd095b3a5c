/**
 * Shows a button that asks before it deletes.
 */
import type { ComponentChildren, JSX } from 'preact'
import { useContext, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { Removed } from './api.js'
import { PeopleContext } from './people.js'

type ConfirmProps = { text: string; label?: string; onConfirm: () => Promise<Removed>; children: ComponentChildren }

/** `children` are the question. If a pub keeps what was to be removed, the dialog stays open, and says so. */
export function Confirm({ text, label, ...question }: ConfirmProps): JSX.Element {
  const [isAsking, setAsking] = useState(false)
  return (
    <>
      <button type="button" class="danger" aria-label={label} aria-haspopup="dialog" onClick={() => setAsking(true)}>
        {text}
      </button>
      {isAsking && <Question {...question} onClose={() => setAsking(false)} />}
    </>
  )
}

/** The focus starts on "Cancel", so that a key that is held down deletes nothing. */
function Question(
  { onConfirm, onClose, children }: Pick<ConfirmProps, 'onConfirm' | 'children'> & { onClose: () => void }
): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null)
  const close = useRef<HTMLButtonElement>(null)
  const [isBusy, setBusy] = useState(false)
  const [fault, setFault] = useState('')
  const [left, setLeft] = useState<string | null>(null)
  const isPub = useContext(PeopleContext) !== null
  useLayoutEffect(() => dialog.current?.showModal(), [])
  // The focused button has vanished.
  useLayoutEffect(() => void (left !== null && close.current?.focus()), [left])
  const confirm = (): void => {
    if (isBusy) return
    setBusy(true)
    onConfirm().then(
      (answer) => (answer.kept === undefined ? dialog.current?.close() : setLeft(reportOf(answer))),
      (error: Error) => {
        setFault(error.message)
        setBusy(false)
      }
    )
  }
  return (
    <dialog class="question" role="alertdialog" ref={dialog} aria-labelledby="question" onClose={onClose}>
      <p id="question">
        {children} {isPub && 'Only what this pub wrote itself is removed. '}It happens at all hosts, and cannot be undone.
      </p>
      {left !== null && <p class="fault" role="alert">{left}</p>}
      <form method="dialog" class="actions">
        <button type="submit" ref={close}>{isBusy ? 'Close' : 'Cancel'}</button>
        {left === null && (
          <button type="button" class="danger" aria-disabled={isBusy} onClick={confirm}>{isBusy ? 'Deleting…' : 'Delete'}</button>
        )}
      </form>
      {fault !== '' && <p class="fault" role="alert">{fault}</p>}
    </dialog>
  )
}

function reportOf({ deleted, changed, warning = '' }: Removed): string {
  return `${Number(deleted ?? changed) > 0 ? "The pub's own part was removed." : 'Nothing was removed.'} ${warning}`
}
