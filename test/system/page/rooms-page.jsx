/**
 * The page of rooms.test.ts, as an application would write it. The test calls its global names.
 */
import { Component, StrictMode, useState } from 'react'
import { createRoot } from 'react-dom/client'
import { query } from 'pull-gossip/browser'
import { openGroup } from 'pull-gossip/private'
import { useRoom, useValue } from 'pull-gossip/react'
import { allParts, createRooms, takeover } from 'pull-gossip/rooms'
import { signed } from 'pull-gossip/signed'

/** The pub's port changes at each start. */
const address = async () => (await fetch('/pub')).text()
const groups = new Map()

async function optionsOf(name) {
  if (name === 'broken') throw new Error('no options')
  if (name !== 'signed') return groups.has(name) ? { group: groups.get(name) } : {}
  const { keys, follow } = JSON.parse(localStorage.signer)
  return { signed: await signed({ keys, follow }) }
}

async function join(secret) {
  const group = await openGroup(secret)
  groups.set(group.room, group)
  return group.room
}

async function start(more) {
  globalThis.rooms = await createRooms({ journal: 'ann', options: optionsOf, limits: { backoffMsMax: 400 }, ...more })
  globalThis.errors = []
  globalThis.rooms.on('error', (error) => globalThis.errors.push(String(error)))
  globalThis.connection = globalThis.rooms.connect(address)
}

async function use(name, act) {
  const store = await globalThis.rooms.open(name)
  try {
    return await act(store)
  } finally {
    await store.close()
  }
}

/** Returns all values in all databases, as one text. */
async function stored() {
  const resultOf = (request) => new Promise((resolve) => request.onsuccess = () => resolve(request.result))
  const all = await Promise.all((await indexedDB.databases()).map(async ({ name }) => {
    const database = await resultOf(indexedDB.open(name))
    return resultOf(database.transaction('entries').objectStore('entries').getAll()).finally(() => database.close())
  }))
  return all.join()
}

function Soup({ name }) {
  const soup = useRoom(globalThis.rooms, name)?.counter('soup')
  const value = useValue(soup)
  return soup && <button onClick={() => soup.increment()}>{name} {value}</button>
}

class Boundary extends Component {
  state = { error: null }
  static getDerivedStateFromError = (error) => ({ error })
  render() {
    return this.state.error === null ? this.props.children : <button>{this.state.error.message}</button>
  }
}

function App() {
  const [name, choose] = useState(null)
  const { connected, synced } = useValue(globalThis.connection.status)
  globalThis.choose = choose
  return (
    <Boundary>
      <output>{synced ? 'saved' : connected ? 'saving' : 'offline'}</output>
      <Soup name={name} />
    </Boundary>
  )
}

function render() {
  const root = createRoot(document.querySelector('main'), { onCaughtError() {} })
  root.render(
    <StrictMode>
      <App />
    </StrictMode>
  )
}

Object.assign(globalThis, { allParts, createRooms, join, query, render, start, stored, takeover, use })
