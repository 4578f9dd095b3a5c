/**
 * Renders the page of a host: its state, network, values and recent changes. For a demo it shows
 * all hosts, with buttons.
 *
 * Preact inserts all data from hosts as text, never as markup.
 */
import { render, type JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { DemoView } from '../demo/state-types.js'
import type { TailLine, View } from '../http/routes/page-snapshots.js'
import { get, post, unlock, whenLocked } from './api.js'
import { Controls } from './controls.js'
import { Follows } from './follows.js'
import { Foreign, plain } from './foreign.js'
import { demoPicture, pictureOf, type Line } from './graph-layout.js'
import { Members, Peers, Tail } from './peers.js'
import { PeopleContext, usePeople, type People } from './people.js'
import { clock, forgetRates, Rate, short } from './rates.js'
import { RoomsPage } from './rooms.js'
import { follow } from './stream.js'
import { Topology } from './topology.js'
import { Values } from './values.js'
import { Words } from './words.js'

const tailMax = 30

/** The answer of `/mode`. `rooms` is true at a pub of groups. */
type Mode = { demo: boolean; hosts: string[]; rooms?: boolean }

/** The last value of a stream, and when the stream failed. `goneAt` is null while it works. */
type StreamState<T> = { value: T | null; goneAt: number | null }

/** `onValue` gets every value. A render may skip values that arrive close together. */
function useStream<T>(path: string | null, onValue?: (value: T) => void): StreamState<T> {
  const [state, setState] = useState<StreamState<T>>({ value: null, goneAt: null })
  useEffect(() => {
    if (path === null) return
    const abort = new AbortController()
    void follow<T>(path, abort.signal, (value) => {
      if (value !== null) onValue?.(value)
      setState((last) => (value === null ? { value: last.value, goneAt: last.goneAt ?? Date.now() } : { value, goneAt: null }))
    })
    return () => abort.abort()
  }, [path])
  return state
}

function App(): JSX.Element {
  const [mode, setMode] = useState<Mode | null>(null)
  const [locked, setLocked] = useState<'' | 'first' | 'wrong'>('')
  const [host, setHost] = useState('')
  const [tries, setTries] = useState(0)
  const [fault, setFault] = useState('')
  whenLocked((wrong) => setLocked(wrong ? 'wrong' : 'first'))
  useEffect(() => {
    if (locked !== '') return
    get<Mode>('/mode').then((found) => {
      setMode(found)
      setHost((now) => (now === '' ? found.hosts[0] ?? '' : now))
    }, (error: Error) => {
      setFault(error.message)
      setTimeout(() => setTries(tries + 1), 1_000)
    })
  }, [tries, locked])
  if (locked !== '')
    return (
      <Lock
        wrong={locked === 'wrong'}
        onToken={(token) => {
          unlock(token)
          setLocked('')
        }}
      />
    )
  if (mode === null) return <p class="empty">{fault === '' ? 'Connecting…' : `Cannot connect: ${fault}`}</p>
  if (mode.rooms === true) return <RoomsPage name={host} />
  const base = mode.demo ? `/hosts/${encodeURIComponent(host)}` : ''
  return (
    <Host
      key={host}
      base={base}
      demo={mode.demo}
      name={host}
      onHost={(name) => {
        forgetRates()
        setHost(name)
      }}
    />
  )
}

function Host(
  { base, demo, name, onHost }: { base: string; demo: boolean; name: string; onHost: (name: string) => void }
): JSX.Element {
  const [tail, setTail] = useState<readonly TailLine[]>([])
  const { value: view, goneAt } = useStream<View>(`${base}/view`, ({ tail: lines }) => {
    if (lines.length > 0) setTail((before) => [...lines.toReversed(), ...before].slice(0, tailMax))
  })
  const { value: network } = useStream<DemoView>(demo ? '/demo/view' : null)
  // Behind a proxy, another host may answer at the same address later.
  const answering = view?.host ?? name
  const people = usePeople(base, view)
  const title = titleOf(answering, people)
  useEffect(() => {
    document.title = `${plain(title)} – pull-gossip`
  }, [title])
  const picture = network !== null ? demoPicture(network, name) : view !== null ? pictureOf(view) : null
  const turn = (line: Line): void => (
    void post(`/demo/${line.state === 'cut' ? 'heal' : 'cut'}`, { a: line.a, b: line.b }).catch(() => {})
  )
  const drawing = (
    <section class="panel network" aria-label="Network">
      <h2>Network</h2>
      {picture !== null && <Topology picture={picture} onHost={demo ? onHost : undefined} onLine={demo ? turn : undefined} />}
      <Legend demo={demo} />
    </section>
  )
  return (
    <PeopleContext.Provider value={people}>
      <Head name={title} view={view} goneAt={goneAt} />
      <div class={demo ? 'panels demo' : goneAt === null ? 'panels' : 'panels old'}>
        {demo && drawing}
        {network !== null && (
          <>
            <Controls view={network} seenFrom={name} onHost={onHost} />
            <Words base={base} host={name} />
          </>
        )}
        {view !== null && <Rates view={view} />}
        {people !== null && <Follows base={base} />}
        {view !== null && (
          <Values
            base={base}
            changes={view.since + view.changes + view.namesVersion}
            names={view.names}
            writable={view.writable}
            gone={goneAt !== null}
          />
        )}
        {!demo && drawing}
        <Tail lines={tail} />
        {view !== null && <Peers view={view} />}
        {view !== null && view.members.length > 1 && <Members members={view.members} />}
      </div>
    </PeopleContext.Provider>
  )
}

/** A pub's name in the network is a key, so its title comes from the follow file. */
function titleOf(host: string, people: People | null): string {
  return people === null ? host : people.names.get(people.own) ?? 'Pub'
}

/** A host waits only for the peers that it expects, so it can be coherent while members are missing. */
function problemsOf(view: View | null): { problems: { host: string; why: string; since: number }[]; missing: number } {
  if (view === null || !view.coherent) return { problems: view?.doubts ?? [], missing: 0 }
  const missing = view.members.filter(({ state }) => state === 'missing').map((member) => ({ ...member, why: 'missing' }))
  return { problems: [...view.doubts, ...missing], missing: missing.length }
}

/** Shows the host's name, its state, and since when it has that state. */
function Head({ name, view, goneAt }: { name: string; view: View | null; goneAt: number | null }): JSX.Element {
  const state = goneAt !== null ? 'gone' : view === null ? 'new' : view.coherent ? 'coherent' : 'incoherent'
  const since = goneAt ?? view?.since
  const { problems, missing } = problemsOf(goneAt === null ? view : null)
  return (
    <header>
      <h1>
        <img src="icon.svg" alt="" width="28" height="28" /> <Foreign text={name} />
      </h1>
      <p class={`flag ${missing > 0 ? 'lacking' : state}`} role="status" data-state={state}>
        <b>
          {{ gone: 'no answer', new: 'connecting…', coherent: 'coherent', incoherent: 'not coherent' }[state]}
        </b>
        {since !== undefined && ` since ${clock(since)}`}
        {missing > 0 && `, but ${missing} ${missing === 1 ? 'member is' : 'members are'} missing`}
      </p>
      {view !== null && view.pub !== null && (
        <p class="about own">
          Its identity is <code class="line">{view.pub.identity}</code>
        </p>
      )}
      {view !== null && goneAt !== null && (
        <p class="doubts">
          This page tries again by itself. Until then it shows the last known state.
        </p>
      )}
      {problems.length > 0 && (
        <ul class="doubts">
          {problems.map(({ host, why, since }) => (
            <li key={host}>
              <b>
                <Foreign text={host} />
              </b>{' '}
              {why} since {clock(since)}
            </li>
          ))}
        </ul>
      )}
      {goneAt === null && view?.filling != null && <p class="doubts" role="alert">{plain(view.filling)}</p>}
    </header>
  )
}

function Rates({ view: { statistics, names, host } }: { view: View }): JSX.Element {
  return (
    <section class="panel rates" aria-label="Rates">
      <Rate label="changes in /s" name={`${host} in`} value={statistics.recvChanges} shown={short} />
      <Rate label="changes out /s" name={`${host} out`} value={statistics.sentChanges} shown={short} />
      <Rate label="bytes in /s" name={`${host} bytes in`} value={statistics.recvBytes ?? 0} shown={short} />
      <Rate label="bytes out /s" name={`${host} bytes out`} value={statistics.sentBytes ?? 0} shown={short} />
      <div class="rate">
        <span class="label">names</span>
        <b>{names.toLocaleString('en')}</b>
      </div>
      <div class="rate">
        <span class="label">cells in the log</span>
        <b>{statistics.cells.toLocaleString('en')}</b>
      </div>
      <div class="rate" title="Cells of deleted names, removals and other authors, which hold no value of their own">
        <span class="label">history</span>
        <b>{`${Math.round(100 * statistics.historyCells / Math.max(1, statistics.cells))} %`}</b>
      </div>
    </section>
  )
}

function Legend({ demo }: { demo: boolean }): JSX.Element {
  return (
    <p class="legend">
      {['live', 'catching', 'silent', 'away'].map((state) => (
        <span key={state} class={state}>
          {{ live: 'in sync', catching: 'catching up', silent: 'silent', away: demo ? 'cut or no link' : 'no link' }[state]}
        </span>
      ))}
      {demo ? <span class="hint">click a link to cut it, a host to see its view</span> : <span class="far">link of a peer</span>}
    </p>
  )
}

function Lock({ wrong, onToken }: { wrong: boolean; onToken: (token: string) => void }): JSX.Element {
  const [token, setToken] = useState('')
  return (
    <form
      class="lock"
      onSubmit={(event) => {
        event.preventDefault()
        onToken(token)
      }}
    >
      <label>
        This host wants its token.{' '}
        <input
          type="password"
          autocomplete="off"
          ref={(input) => input?.focus()}
          value={token}
          onInput={(event) => setToken((event.target as HTMLInputElement).value)}
        />
      </label>
      <button type="submit">Open</button>
      {wrong && <p class="fault" role="alert">That is not the token of this host.</p>}
    </form>
  )
}

const container = document.getElementById('page')
if (container !== null) {
  container.textContent = ''
  render(<App />, container)
}
