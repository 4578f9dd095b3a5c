/**
 * Shows one group. Its room is an ordinary store: nothing here encrypts.
 */
import { useValue } from 'pull-gossip/react'
import { useEffect, useState } from 'react'
import { Chat } from './chat.jsx'
import { Todos } from './todos.jsx'
import { OldOwner } from './upgrade-rows.jsx'
import { ask, askPub, deleteDrafts, Invitation, remove, sentenceOf, tell, textOf } from './widgets.jsx'

export function Group({ groups, group, percent, store, user, show, newLink }) {
  const title = useValue(store.register('title'))
  return (
    <main className="group">
      <h2>{textOf(title ?? 'Waiting for the group…')}</h2>
      <Notice groups={groups} group={group} percent={percent} show={show} newLink={newLink} />
      <div className="pair">
        <Todos store={store} group={group} />
        <Chat groups={groups} store={store} user={user} group={group} />
      </div>
      <Members groups={groups} group={group} newLink={newLink} />
      <Pub groups={groups} ticket={group.ticket} />
    </main>
  )
}

/** Says why a group is not saved, or that it is filling, and offers the way out. */
function Notice({ groups, group, percent, show, newLink }) {
  const { id, state, error, isOwner } = group
  const isStranded = state === 'gone' || ['stranded', 'unknown'].includes(error?.cause)
  const isStopped = isStranded || state === 'full' || error?.cause === 'restored'
  if (!isStopped && percent === undefined) return null
  const canRenew = isOwner && !isStranded && state !== 'waiting'
  const copy = async () => {
    const text = 'You get a new group with this list and this chat. The others need its link.'
    if (await ask('Continue in a copy?', text, 'Make a copy')) await groups.copy(id).then(show, tell)
  }
  return (
    <div role="alert" className="notice row">
      <p>
        <b>This group is {isStopped ? state : `${percent} % full`}.</b>{' '}
        {isStopped ? sentenceOf(error) : 'Deleted items count too. The owner can clear the chat, and free space.'}
      </p>
      {canRenew && <button onClick={() => newLink.renew(id)}>Free space now</button>}
      {isStopped && !canRenew && <button onClick={copy}>Continue in a copy</button>}
    </div>
  )
}

function Members({ groups, group, newLink }) {
  const { id, link, ticket, state, isOwner } = group
  const leave = async () => {
    if (await ask('Leave the group?', 'This device forgets the group.', 'Leave'))
      await remove((options) => groups.leave(id, options).then(() => deleteDrafts(id)))
  }
  return (
    <section className="card" aria-label="Members">
      <h3>Members</h3>
      {state !== 'gone' && (
        <>
          <p>Whoever has this link is a member.</p>
          <Invitation link={link} />
        </>
      )}
      <div className="row">
        {state !== 'gone' && isOwner && <button onClick={() => newLink.move(id)}>Remove a member</button>}
        {state !== 'gone' && isOwner && <button onClick={() => newLink.renew(id)}>Free space</button>}
        {state !== 'gone' && state !== 'waiting' && !isOwner && <OldOwner ticket={ticket} />}
        <button onClick={leave}>Leave</button>
      </div>
    </section>
  )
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
