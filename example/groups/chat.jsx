/**
 * Shows a group's newest messages, and who is online. Any member could write any name.
 */
import { useValue } from 'pull-gossip/react'
import { presence, records } from 'pull-gossip/records'
import { useEffect, useState } from 'react'
import { useOldMessages } from './upgrade-rows.jsx'
import { ask, Form, tell, textOf } from './widgets.jsx'

const pageSize = 50

/** Tells people of the same name apart. Without logins, each browser counts as a person. */
const ownTag = localStorage.tag ??= crypto.randomUUID().slice(0, 4)

/** Older pages wrote no tags. */
const isSame = (a, b) => a.by === b.by && (!a.tag || !b.tag || a.tag === b.tag)

/** Returns a person's name, with their tag if another of `people` has that name. */
function labelOf({ by, tag }, people) {
  const isShared = people.some((other) => other.by === by && !isSame(other, { by, tag }))
  return isShared ? `${textOf(by)} #${textOf(tag)}` : textOf(by)
}

export function Chat({ groups, store, user, group: { id, state, ticket, isOwner } }) {
  const isGone = state === 'gone'
  const [count, setCount] = useState(pageSize)
  const [isTyping, setTyping] = useState(false)
  const messages = records(store, 'message/')
  const rows = [...useValue(messages.newest(count + 1)), ...useOldMessages(store)]
  const me = { by: user, tag: ownTag }
  const people = [me, ...rows]
  const send = (text) => {
    setTyping(false)
    messages.insert({ ...me, text })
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
      {!isGone && <Online store={store} ticket={ticket} me={me} isTyping={isTyping} />}
      <div className="chat" role="log" aria-label="Messages" tabIndex={0}>
        <ul data-empty="No messages yet.">
          {rows.slice(0, count).reverse().map((row) => (
            <li key={row.id} className={isSame(row, me) ? 'own' : ''}>
              <b>{labelOf(row, people)}</b> <bdi>{textOf(row.text)}</bdi>
            </li>
          ))}
        </ul>
        {rows.length > count && <button className="quiet" onClick={() => setCount(count + pageSize)}>Show earlier</button>}
      </div>
      <fieldset disabled={isGone} onInput={({ target }) => setTyping(target.value !== '')} onBlur={() => setTyping(false)}>
        <Form label="Message" scope={id} button="Send" onText={send} />
      </fieldset>
    </section>
  )
}

function Online({ store, ticket, me, isTyping }) {
  // Each link has its own ticket. So the dot of a removed member goes immediately, and not when it expires.
  const online = presence(store, `here/${ticket.slice(-8)}/`)
  useEffect(() => online.here({ name: me.by, tag: me.tag, isTyping }), [online, me.by, me.tag, isTyping])
  const people = useValue(online).map(([, who]) => ({ ...who, by: who?.name }))
  // Each window of a person has an entry.
  const others = Map.groupBy(people.filter((who) => !isSame(who, me)), (who) => labelOf(who, people))
  return (
    <ul className="online" aria-label="Online" data-empty="Nobody else is online.">
      {[...others.keys()].sort().map((name) => (
        <li key={name}>
          <bdi>{name}</bdi>
          {others.get(name).some((who) => who.isTyping) && ' is typing…'}
        </li>
      ))}
    </ul>
  )
}
