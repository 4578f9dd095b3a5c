/**
 * Shows a group's to-dos. Members can edit, tick and reorder them at the same time, also offline.
 */
import { useValue } from 'pull-gossip/react'
import { records } from 'pull-gossip/records'
import { useState } from 'react'
import { OldItems } from './upgrade-rows.jsx'
import { attempt, DeleteButton, Form, textOf } from './widgets.jsx'

export function Todos({ store, group: { id, state } }) {
  const todos = records(store, 'todo/')
  const rows = useValue(todos)
  return (
    <section className="card" aria-label="List" tabIndex={-1}>
      <h3>List</h3>
      <fieldset disabled={state === 'gone'}>
        <ul className="list" data-empty="Nothing on the list.">
          <OldItems store={store} todos={todos} state={state} />
          {rows.map((row, index) => <Todo key={row.id} todos={todos} rows={rows} index={index} />)}
        </ul>
        <Form label="New item" scope={id} button="Add" onText={(title) => todos.insert({ title, done: false })} />
      </fieldset>
    </section>
  )
}

function Todo({ todos, rows, index }) {
  const { id, done } = rows[index]
  const title = textOf(rows[index].title)
  // From the first keystroke until Enter, the field shows only this user's text. Otherwise two people's keystrokes would mix.
  const [draft, setDraft] = useState(null)
  const update = (fields) => attempt(() => todos.update(id, fields))
  const moveBefore = (row) => attempt(() => todos.move(id, { before: row?.id }))
  return (
    <li>
      <input
        type="checkbox"
        aria-label={title}
        checked={done === true}
        onChange={({ target }) => update({ done: target.checked })}
      />
      <textarea
        aria-label={`Item ${index + 1}`}
        dir="auto"
        rows={1}
        value={draft ?? title}
        onBlur={() => setDraft(null)}
        onChange={({ target }) => {
          setDraft(target.value)
          update({ title: target.value })
        }}
        onKeyDown={(event) => {
          if (event.key !== 'Enter') return
          event.preventDefault()
          setDraft(null)
        }}
      />
      <button aria-label={`Move up ${title}`} aria-disabled={index === 0} onClick={() => moveBefore(rows[index - 1] ?? rows[0])}>
        ↑
      </button>
      <button
        aria-label={`Move down ${title}`}
        aria-disabled={index === rows.length - 1}
        onClick={() => moveBefore(rows[index + 2])}
      >
        ↓
      </button>
      <DeleteButton title={title} onDelete={() => todos.delete(id)} />
      {draft !== null && draft !== title && (
        <p role="alert">
          The others see: <bdi>{title}</bdi>
        </p>
      )}
    </li>
  )
}
