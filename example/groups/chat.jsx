/**
 * Shows a group's newest messages, and who is online. Any member could write any name.
 */
import { useValue } from 'pull-gossip/react'
import { presence, records } from 'pull-gossip/records'
import { useEffect, useState } from 'react'
import { useOldMessages } from './upgrade-rows.jsx'
import { ask, Form, tell, textOf } from './widgets.jsx'

const pageSize = 50

export function Chat({ groups, store, user, group: { id, state, ticket, isOwner } }) {
  const isGone = state === 'gone'
  const [count, setCount] = useState(pageSize)
  const [isTyping, setTyping] = useState(false)
  const messages = records(store, 'message/')
  const rows = [...useValue(messages.newest(count + 1)), ...useOldMessages(store)]
  const send = (text) => {
    setTyping(false)
    messages.insert({ by: user, text })
  }
  const clear = async () => {
    if (!await ask('Clear the chat?', 'All messages are deleted, for everybody.', 'Clear')) return
    // The store of the render may have closed during the question.
    const store = await groups.open(id)
    await Promise.all(['message/', 'chat/'].map((prefix) => store.deleteAll({ prefix }))).finally(() => store.close())
  }
  return (
    <section className="card" aria-label="Chat">
      <header>
        <h3>Chat</h3>
        {isOwner && !isGone && rows.length > 0 && (
          <button className="quiet" onClick={() => clear().catch(tell)}>Clear the chat</button>
        )}
      </header>
      {!isGone && <Online store={store} ticket={ticket} user={user} isTyping={isTyping} />}
      <div className="chat" role="log" aria-label="Messages" tabIndex={0}>
        <ul data-empty="No messages yet.">
          {rows.slice(0, count).reverse().map(({ id, by, text }) => (
            <li key={id} className={by === user ? 'own' : ''}>
              <b>{textOf(by)}</b> <bdi>{textOf(text)}</bdi>
            </li>
          ))}
        </ul>
        {rows.length > count && <button className="quiet" onClick={() => setCount(count + pageSize)}>Show earlier</button>}
      </div>
      <fieldset disabled={isGone} onInput={({ target }) => setTyping(target.value !== '')} onBlur={() => setTyping(false)}>
        <Form label="Message" button="Send" onText={send} />
      </fieldset>
    </section>
  )
}

function Online({ store, ticket, user, isTyping }) {
  // Each link has its own ticket. So the dot of a removed member goes immediately, and not when it expires.
  const online = presence(store, `here/${ticket.slice(-8)}/`)
  useEffect(() => online.here({ name: user, isTyping }), [online, user, isTyping])
  // Each device of a person has an entry.
  const others = useValue(online).map(([, who]) => who).filter((who) => who?.name !== user)
  const names = [...new Set(others.map((who) => textOf(who?.name)))].sort()
  return (
    <ul className="online" aria-label="Online" data-empty="Nobody else is online.">
      {names.map((name) => (
        <li key={name}>
          <bdi>{name}</bdi>
          {others.some((who) => who?.name === name && who.isTyping) && ' is typing…'}
        </li>
      ))}
    </ul>
  )
}
