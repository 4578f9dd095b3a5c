/**
 * Provides a form of one field, a row's delete button, and the page's dialog.
 */

/** Passes the entered text to `onText`. If that fails, the text is put back. */
export function Form({ label, button, onText, ...field }) {
  async function submit(event) {
    event.preventDefault()
    const input = event.target.elements.text
    const text = input.value.trim().normalize()
    input.value = ''
    try {
      if (text !== '') await onText(text)
    } catch (error) {
      input.value = text
      tell(error)
    }
  }
  return (
    <form className="row" onSubmit={submit}>
      <input name="text" aria-label={label} placeholder={label} autoComplete="off" {...field} />
      <button className="primary">{button}</button>
    </form>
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

export const sentenceOf = (error) => error.message.replace(/^ERR_\w+: (.)/, (_, first) => first.toUpperCase())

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
