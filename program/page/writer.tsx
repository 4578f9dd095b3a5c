/**
 * Increments counters from the page, and shows the result.
 */
import { useState } from 'preact/hooks'
import type { JSX } from 'preact'
import { post } from './api.js'
import { Foreign } from './foreign.js'

/** The result of the last write: the counter with its value, or an error message. */
export type Outcome = { name: string; value: string } | { fault: string }

/** Returns the last result, and a function that increments a counter. */
export function useCount(base: string): [Outcome | null, (name: string) => void] {
  const [outcome, setOutcome] = useState<Outcome | null>(null)
  const count = (name: string): void => {
    setOutcome({ name, value: '…' })
    // The name is in the query: in a path, browsers remove `..` and some proxies decode slashes.
    post<{ value: number }>(`${base}/counters?name=${encodeURIComponent(name)}`, { increment: 1 })
      .then(({ value }) => setOutcome({ name, value: String(value) }), (error: Error) => setOutcome({ fault: error.message }))
  }
  return [outcome, count]
}

/** Shows a form that increments any counter. */
export function Writer({ outcome, onCount }: { outcome: Outcome | null; onCount: (name: string) => void }): JSX.Element {
  const [name, setName] = useState('')
  return (
    <>
      <form
        class="writer"
        onSubmit={(event) => {
          event.preventDefault()
          onCount(name)
        }}
      >
        <input
          autocapitalize="none"
          placeholder="Name of a counter"
          aria-label="Name of a counter"
          value={name}
          onInput={(event) => setName((event.target as HTMLInputElement).value)}
        />
        <button type="submit" disabled={name === ''}>Count it up</button>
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
