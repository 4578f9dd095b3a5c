/**
 * The page of a leaderboard: the top ten, and whether the page is connected.
 *
 * `detail < 2` ignores the second click of a double click, which would delete the next player.
 */
import React, { useEffect, useState } from 'react'
import { createRoot } from 'react-dom/client'
import { createClient } from 'pull-gossip/client'
import { useValue } from 'pull-gossip/react'

const client = globalThis.gossipClient ??= createClient({ connect: 'ws://localhost:8080/gossip', keep: 'board' })

function Board() {
  const [after, setAfter] = useState(null)
  const query = client.query({ prefix: 'score/', kind: 'counter', order: 'value', descending: true, limit: 10, after })
  const { rows, next } = useValue(query)
  const add = (form) => {
    client.counter(`score/${form.get('player')}`).increment()
  }
  return (
    <>
      <Status />
      <ul>{rows.map(({ name, value }) => <Player key={name} name={name} points={value} />)}</ul>
      <button disabled={after === null} onClick={() => setAfter(null)}>Top</button>
      <button disabled={next === null} onClick={() => setAfter(next)}>Next</button>
      <form action={add}>
        <input name="player" aria-label="Player" required /> <button>Add</button>
      </form>
    </>
  )
}

function Player({ name, points }) {
  return (
    <li>
      <span>{name.slice('score/'.length)}: {points}</span> <button onClick={() => client.counter(name).increment()}>+1</button>
      <button onClick={({ detail }) => detail < 2 && client.delete({ kind: 'counter', name })}>Delete</button>
    </li>
  )
}

function Status() {
  const { coherent, pending } = useValue(client.status)
  const [problem, setProblem] = useState('')
  useEffect(() => {
    const onRefused = (write, code) => setProblem(`${write.name} was refused: ${code}`)
    client.on('refused', onRefused)
    return () => {
      client.off('refused', onRefused)
    }
  }, [])
  return <p role="status">{coherent ? 'live' : `offline, ${pending} to send`} {problem}</p>
}

createRoot(document.querySelector('main')).render(<Board />)
