/**
 * Shows each identity's own value of a name, at a signed host.
 */
import type { JSX } from 'preact'
import { Foreign } from './foreign.js'
import { usePolled } from './polled.js'

/** The command lists all identities. */
const identitiesMax = 100
const valueCharsMax = 120

/** `path` reads the name with `byIdentity`. */
export function Identities({ path }: { path: string }): JSX.Element | null {
  const { answer } = usePolled<{ byIdentity?: Record<string, unknown> }>(path)
  const all = Object.entries(answer?.byIdentity ?? {})
  if (all.length === 0) return null
  return (
    <section class="holders identities">
      <h3>Who signed it?</h3>
      <ul>
        {all.slice(0, identitiesMax).map(([identity, value]) => {
          const json = JSON.stringify(value)
          return (
            <li key={identity}>
              <b>
                <Foreign text={identity} />
              </b>
              <p>
                <Foreign text={json.length > valueCharsMax ? `${json.slice(0, valueCharsMax)}…` : json} />
              </p>
            </li>
          )
        })}
        {all.length > identitiesMax && <li class="empty">and {(all.length - identitiesMax).toLocaleString('en')} more</li>}
      </ul>
    </section>
  )
}
