/**
 * The app of react.test.ts, for its server and its page. `source` makes handles, like a client.
 * Every component makes its handle anew in each render. The test writes vote.jsx from the docs.
 */
import { startTransition, StrictMode, Suspense, useEffect, useState } from 'react'
import { useValue } from 'pull-gossip/react'
import { Vote } from './vote.jsx'

/** What the test reads in the page. */
export const seen = { cells: new Set(), effects: 0, subscriptions: 0 }

/** Wraps a handle, to count its subscriptions. */
function counted(handle) {
  const { subscribe, initial } = handle
  return {
    initial,
    get value() {
      return 'valueSoFar' in handle ? handle.valueSoFar : handle.value
    },
    subscribe(listener) {
      const unsubscribe = subscribe(listener)
      seen.subscriptions += 1
      return () => {
        seen.subscriptions -= 1
        unsubscribe()
      }
    }
  }
}

function Votes({ source }) {
  const votes = source.counter('votes')
  return <button onClick={() => votes.increment()}>{`${useValue(counted(votes))} ${useValue(votes, 7)}`}</button>
}

function Note({ source }) {
  const note = source.register('note')
  return <input value={useValue(note) ?? ''} onChange={({ target }) => note.write(target.value)} />
}

/** Renders again after each effect. If each render had a new object, that would never end. */
function Settings({ source }) {
  const settings = useValue(source.register('settings'))
  const [, setEffects] = useState(0)
  useEffect(() => setEffects(seen.effects += 1), [settings])
  return <output>{settings?.colors.join()}</output>
}

/** Has no handle at first, and the next counter after each click. */
function Choice({ source }) {
  const [i, setI] = useState(0)
  return <b onClick={() => setI(i + 1)}>{useValue(i === 0 ? null : source.counter(`cell/${i}`)) ?? 'none'}</b>
}

function Cell({ source, i }) {
  seen.cells.add(i)
  return <i>{useValue(source.counter(`cell/${i}`))}</i>
}

export function App({ source }) {
  return (
    <StrictMode>
      <Votes source={source} />
      <Note source={source} />
      <Settings source={source} />
      <Choice source={source} />
      {Array.from({ length: 1_000 }, (_, i) => <Cell key={i} source={source} i={i} />)}
      <nav>
        <Vote />
      </nav>
    </StrictMode>
  )
}

/** Returns a component, as a module does each time that hot reload runs it. */
export function edition(source, name) {
  return function Edited() {
    const [clicks, setClicks] = useState(0)
    return <p onClick={() => setClicks(clicks + 1)}>{`${name} ${clicks} ${useValue(counted(source.counter(name)))}`}</p>
  }
}

const never = new Promise(() => {})

function Named({ source, name }) {
  const value = useValue(source.register(name))
  useEffect(() => void (seen.effects += 1), [value])
  if (name !== 'settings') {
    seen.hasSuspended = true
    throw never
  }
  return null
}

/** Each click renders again, and starts a transition to another name that never ends. */
export function Waiting({ source }) {
  const [name, setName] = useState('settings')
  const [clicks, setClicks] = useState(0)
  useEffect(() => {
    seen.hasSuspended = false
    startTransition(() => setName(`other/${clicks}`))
  }, [clicks])
  return (
    <Suspense>
      <u onClick={() => setClicks(clicks + 1)}>{clicks}</u>
      <Named source={source} name={name} />
    </Suspense>
  )
}
