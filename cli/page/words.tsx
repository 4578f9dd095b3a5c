/**
 * Shows the demo's most frequent words, as one of its hosts knows them.
 */
import type { JSX } from 'preact'
import type { Row } from '../http/routes/status.js'
import { Foreign } from './foreign.js'
import { usePolled } from './polled.js'

const wordsMax = 10

export function Words({ base, host }: { base: string; host: string }): JSX.Element {
  // The counter of all words is among the rows. It alone has a slash.
  const { answer } = usePolled<{ rows: Row[] }>(`${base}/names?kind=counter&order=value&descending=1&limit=${wordsMax + 1}`)
  const words = (answer?.rows ?? []).filter(({ name }) => !name.includes('/')).slice(0, wordsMax)
  return (
    <section class="panel words" aria-label="Most frequent words">
      <h2>
        Most frequent words{' '}
        <small>
          at <Foreign text={host} />
        </small>
      </h2>
      <ol>
        {words.map(({ name, value }) => (
          <li key={name}>
            <Foreign text={name} />
            <span class="bar" style={{ width: `${(100 * Number(value)) / Number(words[0]?.value)}%` }} />
            <b>{Number(value).toLocaleString('en')}</b>
          </li>
        ))}
      </ol>
    </section>
  )
}
