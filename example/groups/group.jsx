/**
 * Shows one group. Its room is an ordinary store: nothing here encrypts.
 */
import { useRoom, useValue } from 'pull-gossip/react'
import { useEffect, useState } from 'react'
import { ask, Form, remove, sentenceOf, tell, textOf } from './widgets.jsx'

export function Group({ groups, group, user, show }) {
  const { id, state, error } = group
  const store = useRoom(groups, id)
  const title = useValue(store?.register('title'))
  if (store === null) return null
  return (
    <main className="group">
      <h2>{textOf(title ?? 'Waiting for the group…')}</h2>
      {['gone', 'full'].includes(state) && (
        <p role="alert" className="notice">
          <b>This group is {state}.</b> {sentenceOf(error)}
        </p>
      )}
      <fieldset disabled={state === 'gone'}>
        <List list={store.set('list')} />
        <Chat store={store} user={user} />
      </fieldset>
      <Members groups={groups} group={group} store={store} show={show} />
      <Pub groups={groups} ticket={group.ticket} />
    </main>
  )
}

function List({ list }) {
  const items = [...useValue(list)].sort((a, b) => a.localeCompare(b))
  const strike = (item, { currentTarget }) => {
    // The button is about to vanish, and would take the keyboard's focus with it.
    currentTarget.closest('section').focus()
    list.delete(item)
  }
  return (
    <section className="card" aria-label="List" tabIndex={-1}>
      <h3>List</h3>
      <ul className="list" data-empty="Nothing on the list.">
        {items.map((item) => (
          <li key={item}>
            <bdi>{item}</bdi>
            <button aria-label={`Delete ${item}`} onClick={(event) => strike(item, event)}>×</button>
          </li>
        ))}
      </ul>
      <Form label="New item" button="Add" maxLength={80} onText={(text) => list.add(text)} />
    </section>
  )
}

function Chat({ store, user }) {
  const { rows } = useValue(store.query({ prefix: 'chat/', kind: 'register', descending: true, limit: 200 }))
  // Names sort by time. Any member could write any `by`, or a value that is not text.
  const send = (text) => store.register(`chat/${Date.now()}-${crypto.randomUUID().slice(0, 8)}`).write({ by: user, text })
  return (
    <section className="card" aria-label="Chat">
      <h3>Chat</h3>
      <div className="chat" role="log" aria-label="Messages" tabIndex={0}>
        <ul data-empty="No messages yet.">
          {rows.toReversed().map(({ name, value }) => (
            <li key={name} className={value?.by === user ? 'own' : ''}>
              <b>{textOf(value?.by)}</b> <bdi>{textOf(value?.text)}</bdi>
            </li>
          ))}
        </ul>
      </div>
      <Form label="Message" button="Send" maxLength={1000} onText={send} />
    </section>
  )
}

function Members({ groups, group: { id, link, ticket, state, isOwner }, store, show }) {
  const [isCopied, setCopied] = useState(false)
  const copy = () => navigator.clipboard.writeText(link).then(() => setCopied(true), tell)
  /** Asks the user, and then lets `replace` give the group a new link. */
  const relink = async (title, text, replace) => {
    if (!await ask(title, `${text} The old link stops working.`, 'Make a new link')) return
    // Only the groups of an earlier version lack an owner: see upgrade-pub.js.
    if (!isOwner) await askPub('PUT', `/owner?key=${localStorage.getItem('key')}`, ticket)
    await replace()
    await ask('The group has a new link', 'Send it to all who stay.')
  }
  const move = () => relink('Remove a member?', 'Only those who get the new link stay.', () => groups.move(id)).catch(tell)
  const renew = () =>
    relink('Free space?', 'The chat is deleted, and the list stays.', async () => {
      await store.deleteAll({ prefix: 'chat/' })
      show(await groups.renew(id, { discard: true }))
    }).catch(tell)
  const leave = async () => {
    if (await ask('Leave the group?', 'This device forgets the group.', 'Leave'))
      await remove((options) => groups.leave(id, options))
  }
  return (
    <section className="card" aria-label="Members">
      <h3>Members</h3>
      {state !== 'gone' && (
        <>
          <p>Whoever has this link is a member.</p>
          <div className="row">
            <input aria-label="Invitation" readOnly value={link} onFocus={({ target }) => target.select()} />
            <button className="primary" onClick={copy} onBlur={() => setCopied(false)}>{isCopied ? 'Copied' : 'Copy'}</button>
          </div>
        </>
      )}
      <div className="row">
        {state !== 'gone' && <button onClick={move}>Remove a member</button>}
        {state !== 'gone' && isOwner && <button onClick={renew}>Free space</button>}
        <button onClick={leave}>Leave</button>
      </div>
    </section>
  )
}

async function askPub(method, path, ticket) {
  const response = await fetch(path, { method, headers: { ticket }, signal: AbortSignal.timeout(10_000) }).catch(() => null)
  if (response === null) throw new Error('The pub does not answer. Try again when you are online.')
  if (!response.ok) throw new Error(await response.text())
  return response.json()
}

function Pub({ groups, ticket }) {
  const { connected } = useValue(groups.status)
  const [held, setHeld] = useState(null)
  useEffect(() => {
    if (!connected) return setHeld(null)
    const look = () => askPub('GET', '/boxes', ticket).then(setHeld, () => setHeld(null))
    const timer = setInterval(() => document.hidden || look(), 2000)
    void look()
    return () => clearInterval(timer)
  }, [ticket, connected])
  return (
    <section className="card" aria-label="What the pub holds">
      <h3>What the pub holds</h3>
      <p>{held ? `Boxes: ${held.count}, with ${held.bytes} bytes. The pub cannot open them.` : 'No answer from the pub.'}</p>
      {held?.count > 0 && (
        <table>
          <thead>
            <tr>
              <th>Device</th>
              <th>Bytes</th>
              <th>Box</th>
            </tr>
          </thead>
          <tbody>
            {held.sample.map(({ host, bytes, body }) => (
              <tr key={body}>
                <td>…{host.slice(-6)}</td>
                <td>{bytes}</td>
                <td>{body}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </section>
  )
}
