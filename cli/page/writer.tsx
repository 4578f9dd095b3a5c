/**
 * Creates names from the page, increments counters, and shows the result of the last write.
 */
import { useContext, useState } from 'preact/hooks'
import type { JSX } from 'preact'
import { signedKinds, type KindName } from '../common/kinds.js'
import { post } from './api.js'
import type { Title } from './details.js'
import { Foreign } from './foreign.js'
import { PeopleContext } from './people.js'

/** The result of the last write: the name with its value, or an error message. */
export type Outcome = { name: string; value: string } | { fault: string }

const creatable: readonly KindName[] = ['counter', 'register', 'set', 'expiring-counter', 'expiring-register']

/** Returns the last result, a function that increments a counter, and one that sets the result. */
export function useCount(base: string): [Outcome | null, (name: string) => void, (outcome: Outcome) => void] {
  const [outcome, setOutcome] = useState<Outcome | null>(null)
  const count = (name: string): void => {
    setOutcome({ name, value: '…' })
    // The name is in the query: in a path, browsers remove `..` and some proxies decode slashes.
    post<{ value: number }>(`${base}/counters?name=${encodeURIComponent(name)}`, { increment: 1 })
      .then(({ value }) => setOutcome({ name, value: String(value) }), (error: Error) => setOutcome({ fault: error.message }))
  }
  return [outcome, count, setOutcome]
}

type WriterProps = { outcome: Outcome | null; onCount: (name: string) => void; onOpen: (title: Title) => void }

/** Shows a form that increments any counter, or opens any other name for editing. */
export function Writer({ outcome, onCount, onOpen }: WriterProps): JSX.Element {
  const [name, setName] = useState('')
  const [kind, setKind] = useState('counter')
  const offered = useContext(PeopleContext) === null ? creatable : creatable.filter((one) => signedKinds.includes(one))
  const label = `Name of ${kind.startsWith('e') ? 'an' : 'a'} ${kind.replace('-', ' ')}`
  return (
    <>
      <form
        class="writer"
        onSubmit={(event) => {
          event.preventDefault()
          if (kind === 'counter') onCount(name)
          else onOpen({ kind, name })
        }}
      >
        <input
          autocapitalize="none"
          placeholder={label}
          aria-label={label}
          value={name}
          onInput={(event) => setName((event.target as HTMLInputElement).value)}
        />
        <select aria-label="Kind to write" value={kind} onChange={(event) => setKind(event.currentTarget.value)}>
          {offered.map((one) => <option key={one}>{one}</option>)}
        </select>
        <button type="submit" disabled={name === ''}>{kind === 'counter' ? 'Count it up' : 'Write…'}</button>
      </form>
      <p class="told" role="status">
        {outcome !== null && 'name' in outcome && (
          <>
            <Foreign text={outcome.name} />: {outcome.value}
          </>
        )}
      </p>
      {outcome !== null && 'fault' in outcome && <p class="fault" role="alert">{outcome.fault}</p>}
    </>
  )
}
