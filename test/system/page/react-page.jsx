/**
 * The page of react-tabs.test.ts: one form under `useRoom`, and one in `Room`. Their cleanups write.
 */
import * as React from 'react'
import { createPortal } from 'react-dom'
import { createRoot } from 'react-dom/client'
import { query } from 'pull-gossip/browser'
import { createGroups } from 'pull-gossip/groups'
import { Room, useRoom, useValue } from 'pull-gossip/react'
import { presence, records } from 'pull-gossip/records'
import { createRooms, takeover } from 'pull-gossip/rooms'

const { Activity = 'div', lazy, StrictMode, Suspense, useEffect, useState } = React
const seen = { errors: [], cleanups: 0, reopens: 0 }
addEventListener('error', ({ message }) => {
  seen.thrown = message
})

function Form({ store, id }) {
  const [draft, setDraft] = useState('')
  const online = presence(store, 'here/')
  useValue(online)
  useEffect(() => online.here({ draft }))
  useEffect(() => {
    store.counter('effects').increment()
    return () => {
      store.counter('cleanups').increment()
      seen.cleanups += 1
    }
  }, [store])
  return <input id={id} style={{ margin: '2000px 0' }} value={draft} onChange={({ target }) => setDraft(target.value)} />
}

function Rows({ store }) {
  const todos = records(store, 'todo/')
  const [todo] = useValue(todos)
  const [note] = useValue(store.query({ kind: 'register', prefix: 'note/' })).rows
  useEffect(() => {
    todos.insert({ title: 'rope' }, { key: 'rope' })
    store.register('note/1').write('rope')
  }, [store, todos])
  return (
    <>
      {todo && <input id="record" value={todo.title} onChange={({ target }) => todos.update(todo.id, { title: target.value })} />}
      {note && <input id="query" value={note.value} onChange={({ target }) => store.register(note.name).write(target.value)} />}
    </>
  )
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
      <Room rooms={rooms} name={name}>{(store) => <Rows store={store} />}</Room>
    </>
  )
}

function Listed({ groups }) {
  return useValue(groups.list).map(({ id }) => (
    <Room key={id} rooms={groups} name={id}>{(store) => <Form store={store} id="listed" />}</Room>
  ))
}

/** Writes at a blur and at the end of a gesture, and has a dialog in a portal. */
function Editor({ store }) {
  const title = store.register('title')
  const dialog = <button id="dialog" style={{ display: 'flex' }}>Save</button>
  return (
    <form onPointerUp={() => store.counter('taps').increment()}>
      <input id="editor" name="children" onBlur={({ target }) => title.write(target.value)} />
      <output>{useValue(title)}</output>
      {createPortal(dialog, document.body)}
    </form>
  )
}

const Article = lazy(() =>
  new Promise((resolve) => {
    globalThis.loadArticle = () => resolve({ default: () => <article style={{ height: 5000 }} /> })
  })
)

function Views({ rooms, name }) {
  const [isReading, setReading] = useState(false)
  globalThis.setReading = setReading
  const view = (store) =>
    isReading ? <Article /> : (
      <div style={{ height: 5000 }}>
        <Editor store={store} />
      </div>
    )
  return (
    <>
      <input id="outside" onBlur={() => seen.isOutsideBlurred = true} />
      <Suspense fallback={<p id="loading" />}>
        <Room rooms={rooms} name={name} fallback={<p id="opening" />}>{view}</Room>
      </Suspense>
    </>
  )
}

const groupsOf = (journal) => createGroups({ journal, parts: { query }, connect: '/', confirmMove: () => true })

/** Lets another device move the group, and follows its new link once the group is gone here. */
async function followMove({ rooms, id } = globalThis) {
  const other = await groupsOf('other device')
  await other.ready(await other.join(rooms.list.value[0].link))
  const gone = new Promise((resolve) => rooms.list.subscribe(() => rooms.list.value[0].state === 'gone' && resolve()))
  const [link] = await Promise.all([other.move(id), gone])
  await rooms.join(link)
}

async function start(sort) {
  const rooms = await (sort === 'rooms' ? createRooms({ journal: sort, parts: { query }, takeover }) : groupsOf(sort))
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

function renderListed() {
  createRoot(document.body.appendChild(document.createElement('main'))).render(
    <StrictMode>
      <h1>Groups</h1>
      <Listed groups={globalThis.rooms} />
    </StrictMode>
  )
}

/** The room opens only after the promise `gate`, so that a test can look at the gap between two stores. */
function renderViews({ rooms, id } = globalThis) {
  const gated = {
    open: (name) => Promise.resolve(globalThis.gate).then(() => rooms.open(name)),
    on: (...call) => rooms.on(...call),
    off: (...call) => rooms.off(...call)
  }
  createRoot(document.body.appendChild(document.createElement('main'))).render(
    <StrictMode>
      <Views rooms={gated} name={id} />
    </StrictMode>
  )
}

Object.assign(globalThis, {
  followMove,
  render,
  renderListed,
  renderViews,
  seen,
  start,
  $: (selector) => document.querySelector(selector)
})
