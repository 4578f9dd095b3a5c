/**
 * Shows one group. Its room is an ordinary store: nothing here encrypts.
 */
import { useValue } from 'pull-gossip/react'
import { useEffect, useState } from 'react'
import { Chat } from './chat.jsx'
import { Todos } from './todos.jsx'
import { ask, remove, sentenceOf, tell, textOf } from './widgets.jsx'

export function Group({ groups, group, percent, store, user, show }) {
  const title = useValue(store.register('title'))
  return (
    <main className="group">
      <h2>{textOf(title ?? 'Waiting for the group…')}</h2>
      <Notice groups={groups} group={group} percent={percent} show={show} />
      <Todos store={store} state={group.state} />
      <Chat store={store} user={user} isGone={group.state === 'gone'} />
      <Members groups={groups} group={group} show={show} />
      <Pub groups={groups} ticket={group.ticket} />
    </main>
  )
}

/** Says why a group is not saved, or that it is filling, and offers the way out. */
function Notice({ groups, group, percent, show }) {
  const { id, state, error, isOwner } = group
  const isStranded = state === 'gone' || ['stranded', 'unknown'].includes(error?.cause)
  const isStopped = isStranded || state === 'full'
  if (!isStopped && percent === undefined) return null
  const canRenew = isOwner && !isStranded
  const copy = async () => {
    const text = 'You get a new group with this list and this chat. The others need its link.'
    if (await ask('Continue in a copy?', text, 'Make a copy')) await groups.copy(id).then(show, tell)
  }
  return (
    <div role="alert" className="notice row">
      <p>
        <b>This group is {isStopped ? state : `${percent} % full`}.</b>{' '}
        {isStopped ? sentenceOf(error) : 'Deleted items count too. The owner can free their space.'}
      </p>
      {canRenew && <button onClick={() => renew(groups, group, show)}>Free space now</button>}
      {isStopped && !canRenew && <button onClick={copy}>Continue in a copy</button>}
    </div>
  )
}

/** Asks the user, and then lets `replace` give the group a new link. */
async function relink({ ticket, isOwner }, title, text, replace) {
  if (!await ask(title, `${text} The old link stops working.`, 'Make a new link')) return
  // Only the groups of an earlier version lack an owner: see upgrade-pub.js.
  if (!isOwner) await askPub('PUT', `/owner?key=${localStorage.getItem('key')}`, ticket)
  await replace()
  await ask('The group has a new link', 'Send it to all who stay.')
}

function renew(groups, group, show) {
  return relink(group, 'Free space?', 'The chat is deleted, and the list stays.', async () => {
    // The store of the render may have closed during the question.
    const store = await groups.open(group.id)
    await Promise.all(['message/', 'chat/'].map((prefix) => store.deleteAll({ prefix }))).finally(() => store.close())
    show(await groups.renew(group.id, { discard: true }))
  }).catch(tell)
}

function Members({ groups, group, show }) {
  const { id, link, state, isOwner } = group
  const [isCopied, setCopied] = useState(false)
  const copy = () => navigator.clipboard.writeText(link).then(() => setCopied(true), tell)
  const move = () => relink(group, 'Remove a member?', 'Only those who get the new link stay.', () => groups.move(id)).catch(tell)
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
        {state !== 'gone' && isOwner && <button onClick={() => renew(groups, group, show)}>Free space</button>}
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
