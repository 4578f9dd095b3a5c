/**
 * Shows the forms that change a counter, a register or a set.
 */
import type { ComponentChildren, JSX, TargetedSubmitEvent } from 'preact'
import { useState } from 'preact/hooks'
import { parseJson } from '../../lib/base/parse-json.js'
import { jsonOf } from './foreign.js'

/** The host's answer about one name. */
export type Held = { value: unknown; written?: boolean; granted?: number; expire?: number }

type EditorProps = { kind: string; held: Held; onWrite: (body: object | string) => Promise<unknown> }

/** Budgets, windows and distinct counts have no form. */
export function Editor(props: EditorProps): JSX.Element | null {
  const { kind, held, onWrite } = props
  if (kind.endsWith('register')) return <RegisterEditor {...props} />
  if (kind === 'set') {
    return (
      <Form button="Add" onSubmit={(field) => onWrite({ add: [field('element')] })}>
        <label>
          Element <input name="element" required autocomplete="off" autocapitalize="none" />
        </label>
      </Form>
    )
  }
  if (!kind.includes('counter')) return null
  const add = (field: Field): Promise<unknown> => (
    onWrite({ increment: kind === 'counter:bigint' ? field('amount').trim() : Number(field('amount')), ...ttlOf(field) })
  )
  return (
    <Form button="Add" onSubmit={add}>
      <label>
        Amount <input name="amount" required autocomplete="off" pattern=" *-?\d+ *" title="A whole number, like 5 or -5" />
      </label>
      {kind === 'expiring-counter' && <Lifetime label="Seconds of a new period" held={held} />}
    </Form>
  )
}

function RegisterEditor({ kind, held, onWrite }: EditorProps): JSX.Element {
  const current = held.written === true ? jsonOf(held.value) : ''
  /** The value when editing began; null while the form is closed. */
  const [original, setOriginal] = useState<string | null>(null)
  const save = async (field: Field): Promise<void> => {
    try {
      parseJson(field('value'))
    } catch (error) {
      throw new Error(`That is not JSON, and was not saved. Text needs double quotes. ${(error as Error).message}`, {
        cause: error
      })
    }
    // The text goes as it was typed, so that the host refuses a number that parsing would round.
    await onWrite(JSON.stringify({ ...ttlOf(field), value: 0 }).replace(/0\}$/, () => `${field('value')}}`))
    setOriginal(null)
  }
  return (
    <>
      <button type="button" aria-expanded={original !== null} onClick={() => setOriginal(original === null ? current : null)}>
        {original === null ? 'Edit' : 'Discard the edit'}
      </button>
      {original !== null && (
        <Form button="Save" onSubmit={save}>
          <textarea name="value" aria-label="New value, as JSON" required rows={8} spellcheck={false} defaultValue={original} />
          {kind === 'expiring-register' && <Lifetime label="Seconds to live" held={held} />}
          {current !== original && <p class="fault" role="alert">The value has changed since you began. Saving replaces it.</p>}
        </Form>
      )}
    </>
  )
}

function Lifetime({ label, held: { expire } }: { label: string; held: Held }): JSX.Element {
  const [seconds] = useState(expire === undefined ? 60 : Math.max(1, Math.ceil((expire - Date.now()) / 1_000)))
  return (
    <label>
      {label} <input name="seconds" type="number" min="1" required defaultValue={`${seconds}`} />
    </label>
  )
}

/** Returns the text of a form's field, or '' if the form lacks it. */
type Field = (name: string) => string

function ttlOf(field: Field): { ttlMs?: number } {
  return field('seconds') === '' ? {} : { ttlMs: 1_000 * Number(field('seconds')) }
}

/** Sends one write at a time, and shows its result. */
function Form(
  { button, onSubmit, children }: { button: string; onSubmit: (field: Field) => Promise<unknown>; children: ComponentChildren }
): JSX.Element {
  const [state, setState] = useState<'' | 'Writing…' | 'Written.' | Error>('')
  const submit = (event: TargetedSubmitEvent<HTMLFormElement>): void => {
    event.preventDefault()
    if (state === 'Writing…') return
    const form = event.currentTarget
    const data = new FormData(form)
    setState('Writing…')
    onSubmit((name) => data.get(name) as string | null ?? '').then(() => {
      form.reset()
      setState('Written.')
    }, (error: Error) => setState(error))
  }
  return (
    <form class="editor" onSubmit={submit}>
      {children}
      <button type="submit">{button}</button>
      <small role="status">{typeof state === 'string' && state}</small>
      {state instanceof Error && <p class="fault" role="alert">{state.message}</p>}
    </form>
  )
}
