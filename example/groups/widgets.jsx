/**
 * Provides a form of one field, a row's delete button, the page's dialog, and other small parts.
 */
import { useState } from 'react'

// After a click, another button may be under the pointer, such as the next row's ×. So a double click counts once.
addEventListener('click', (event) => {
  if (event.detail < 2 || !event.target.closest('button')) return
  event.preventDefault()
  event.stopPropagation()
}, { capture: true })

/** Passes the entered text to `onText`. If that fails, the text is put back. The device keeps a draft for each `scope`. */
export function Form({ label, scope = '', button, onText, ...field }) {
  const [draft, setDraft] = useStored(`draft ${scope} ${label}`)
  async function submit(event) {
    event.preventDefault()
    const text = event.target.elements.text.value.trim().normalize()
    try {
      setDraft('')
      if (text !== '') await onText(text)
    } catch (error) {
      tell(error)
      setDraft(text)
    }
  }
  return (
    <form className="row" onSubmit={submit}>
      <input
        name="text"
        aria-label={label}
        placeholder={label}
        autoComplete="off"
        value={draft ?? ''}
        onChange={({ target }) => setDraft(target.value)}
        {...field}
      />
      <button className="primary">{button}</button>
    </form>
  )
}

/** Deletes the drafts of one `scope`, or all drafts. */
export function deleteDrafts(scope = '') {
  for (const name of Object.keys(localStorage)) if (name.startsWith(`draft ${scope}`)) localStorage.removeItem(name)
}

export function Waiting({ title, children }) {
  return (
    <div role="alert" className="toast card">
      <p>
        <b>{title}</b> {children}
      </p>
      <progress />
    </div>
  )
}

export function DeleteButton({ title, onDelete }) {
  function click({ currentTarget }) {
    // The button is about to vanish, and would take the keyboard's focus with it.
    currentTarget.closest('section').focus({ preventScroll: true })
    attempt(onDelete)
  }
  return <button aria-label={`Delete ${title}`} onClick={click}>×</button>
}

export function Invitation({ link }) {
  const [isCopied, setCopied] = useState(false)
  const copy = () => navigator.clipboard.writeText(link).then(() => setCopied(true), tell)
  return (
    <div className="row">
      <input aria-label="Invitation" readOnly value={link} onFocus={({ target }) => target.select()} />
      <button className="primary" onClick={copy} onBlur={() => setCopied(false)}>{isCopied ? 'Copied' : 'Copy'}</button>
    </div>
  )
}

/** Like `useState`, for a text that outlasts a reload. */
export function useStored(key) {
  const [value, setValue] = useState(() => localStorage.getItem(key))
  const store = (next) => {
    setValue(next)
    localStorage.setItem(key, next)
  }
  return [value, store]
}

/** The options of a call that waits for the pub as long as it can. */
export const forever = { timeoutMs: 2 ** 31 - 1 }

export async function askPub(method, path, ticket) {
  const response = await fetch(path, { method, headers: { ticket }, signal: AbortSignal.timeout(10_000) }).catch(() => null)
  if (response === null) throw new Error(noAnswer)
  if (!response.ok) throw new Error(await response.text())
  return response.json()
}

/** Resolves with whether the user has pressed the button `yes`. */
export function ask(title, text, yes) {
  const dialog = document.body.appendChild(document.querySelector('template').content.firstElementChild.cloneNode(true))
  dialog.ariaLabel = dialog.querySelector('h2').textContent = title
  dialog.querySelector('p').textContent = text
  dialog.querySelector('[value=yes]').textContent = yes ?? 'OK'
  dialog.querySelector('[value=no]').hidden = yes === undefined
  dialog.showModal()
  return new Promise((resolve) => {
    dialog.onclose = () => {
      dialog.remove()
      resolve(dialog.returnValue === 'yes')
    }
  })
}

/** Any member can write any value. One that broke the page would outlast that member's removal. */
export const textOf = (value) => (typeof value === 'string' ? value : JSON.stringify(value) ?? '')

const noAnswer = 'The pub does not answer. Try again when you are online.'

export function sentenceOf({ code, cause, message }) {
  if (code === 'ERR_TIMEOUT') return noAnswer
  if (code === 'ERR_RIGHT' && cause === 'moved')
    return 'You are no longer a member, because the owner has made a new link. If you were meant to stay, ask for that link.'
  return message.replace(/^ERR_\w+: (.)/, (_, first) => first.toUpperCase())
}

export const tell = (error) => void ask('That did not work', sentenceOf(error))

/** Tells the user if a write is refused, as on a full disk. */
export function attempt(write) {
  try {
    write()
  } catch (error) {
    tell(error)
  }
}

/** Calls `leave` or `erase`, and asks the user before it destroys a last copy. */
export async function remove(call) {
  await call({}).catch(async (error) => {
    if (error.code !== 'ERR_UNSENT') throw error
    if (await ask('Destroy the last copy?', sentenceOf(error), 'Destroy'))
      await call({ discard: true })
  }).catch(tell)
}
