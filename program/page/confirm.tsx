/**
 * Shows a button that asks before it deletes.
 */
import type { ComponentChildren, JSX } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'

type ConfirmProps = { text: string; label?: string; onConfirm: () => Promise<unknown>; children: ComponentChildren }

/** `children` are the question. */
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
  const [isBusy, setBusy] = useState(false)
  const [fault, setFault] = useState('')
  useLayoutEffect(() => dialog.current?.showModal(), [])
  const confirm = (): void => {
    if (isBusy) return
    setBusy(true)
    onConfirm().then(() => dialog.current?.close(), (error: Error) => {
      setFault(error.message)
      setBusy(false)
    })
  }
  return (
    <dialog class="question" role="alertdialog" ref={dialog} aria-labelledby="question" onClose={onClose}>
      <p id="question">{children} It happens at all hosts, and cannot be undone.</p>
      <form method="dialog" class="actions">
        <button type="submit">{isBusy ? 'Close' : 'Cancel'}</button>
        <button type="button" class="danger" aria-disabled={isBusy} onClick={confirm}>{isBusy ? 'Deleting…' : 'Delete'}</button>
      </form>
      {fault !== '' && <p class="fault" role="alert">{fault}</p>}
    </dialog>
  )
}
