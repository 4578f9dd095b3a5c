/**
 * The page of react-tabs.test.ts: one form under `useRoom`, and one in `Room`. Their cleanups write.
 */
import * as React from 'react'
import { createRoot } from 'react-dom/client'
import { query } from 'pull-gossip/browser'
import { createGroups } from 'pull-gossip/groups'
import { Room, useRoom, useValue } from 'pull-gossip/react'
import { createRooms, takeover } from 'pull-gossip/rooms'

const { Activity = 'div', StrictMode, useEffect, useState } = React
const seen = { errors: [], cleanups: 0, reopens: 0 }
addEventListener('error', ({ message }) => {
  seen.thrown = message
})

function Form({ store, id }) {
  const [draft, setDraft] = useState('')
  useValue(store.query({ prefix: 'note/' }))
  useEffect(() => {
    store.counter('effects').increment()
    return () => {
      store.counter('cleanups').increment()
      seen.cleanups += 1
    }
  }, [store])
  return <input id={id} style={{ margin: '2000px 0' }} value={draft} onChange={({ target }) => setDraft(target.value)} />
}

function Plain({ rooms, name }) {
  const store = useRoom(rooms, name)
  seen.store = store
  return store && <Form store={store} id="plain" />
}

function App({ rooms, first }) {
  const [name, setName] = useState(first)
  const [mode, setMode] = useState('visible')
  const plain = React.useMemo(() => <Plain rooms={rooms} name={name} />, [rooms, name])
  Object.assign(globalThis, { setName, setMode })
  return (
    <>
      <Room rooms={rooms} name={name} fallback={<p>Opening</p>}>{(store) => <Form store={store} id="kept" />}</Room>
      <Activity mode={mode}>{plain}</Activity>
    </>
  )
}

async function start(sort) {
  const options = { journal: sort, parts: { query } }
  const rooms = await (sort === 'rooms' ? createRooms({ ...options, takeover }) : createGroups({ ...options, connect: '/' }))
  const id = sort === 'rooms' ? 'trip' : rooms.list.value[0]?.id ?? await rooms.create()
  rooms.on('error', ({ code }) => seen.errors.push(code)).on('reopen', () => seen.reopens++)
  Object.assign(globalThis, { rooms, id })
}

function render() {
  createRoot(document.body.appendChild(document.createElement('main'))).render(
    <StrictMode>
      <App rooms={globalThis.rooms} first={globalThis.id} />
    </StrictMode>
  )
}

Object.assign(globalThis, { render, seen, start, $: (selector) => document.querySelector(selector) })
