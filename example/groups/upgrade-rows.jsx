/**
 * Shows what this page stored up to pull-gossip 0.6.0. A new app needs neither this file nor the part `query`.
 *
 * That page kept the items in a set, and each message in a register.
 */
import { useValue } from 'pull-gossip/react'
import { useEffect, useState } from 'react'
import { askPub, attempt, DeleteButton, tell } from './widgets.jsx'

const sorted = (items) => [...items].sort((a, b) => a.localeCompare(b))

/** Shows the set's items until they have become to-dos. That waits for the pub, which may know of deletions. */
export function OldItems({ store, todos, state }) {
  const items = useValue(store.set('list'))
  useEffect(() => {
    if (state === 'saved') attempt(() => convert(store.set('list'), todos))
  }, [store, todos, state, items])
  return sorted(items).map((item) => (
    <li key={item}>
      <bdi>{item}</bdi>
      <DeleteButton title={item} onDelete={() => store.set('list').delete(item)} />
    </li>
  ))
}

function convert(list, todos) {
  for (const title of sorted(list.values())) {
    // With a key, all devices make the same row.
    todos.insert({ title, done: false }, { key: title, before: null })
    list.delete(title)
  }
}

/** Returns the messages that the old page showed, the newest first. Copies of them could fill the group. */
export function useOldMessages(store) {
  const { rows } = useValue(store.query({ prefix: 'chat/', kind: 'register', descending: true, limit: 200 }))
  return rows.map(({ name, value }) => ({ id: name, by: value?.by, text: value?.text }))
}

/** The groups of 0.5.0 lack an owner: see upgrade-pub.js. */
export function OldOwner({ ticket }) {
  const [isOwnerless, setOwnerless] = useState(false)
  useEffect(() => void askPub('GET', '/ownerless', ticket).then(setOwnerless, () => {}), [ticket])
  const claim = () => askPub('PUT', `/owner?key=${localStorage.getItem('key')}`, ticket).then(() => setOwnerless(false), tell)
  return isOwnerless && <button onClick={claim}>Become the owner</button>
}
