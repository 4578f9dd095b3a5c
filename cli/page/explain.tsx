/**
 * Shows which peers hold the changes of a name, and why the others do not.
 */
import type { JSX } from 'preact'
import type { Explanation } from '../../lib/host/store/explain-name.js'
import { ownerOf } from '../../lib/protocol/signed/identity.js'
import { groupPending } from '../common/not-sent-groups.js'
import { Foreign } from './foreign.js'
import { usePolled } from './polled.js'

/** At a pub, most peers do not follow a given identity. More than this many share one line. */
const unfollowedMax = 3

type HoldersProps = { base: string; kind: string; name: string; ifSigned: JSX.Element }

/** `ifSigned` is shown above the holders if identities wrote the name. */
export function Holders({ base, kind, name, ifSigned }: HoldersProps): JSX.Element {
  const { answer, fault } = usePolled<{ value: Explanation[] }>(`${base}/explain?${new URLSearchParams({ name })}`)
  const found = answer?.value.find((one) => one.kind === kind)
  return (
    <>
      {found?.cells.some(({ author }) => ownerOf(author) !== null) === true && ifSigned}
      <section class="holders" aria-live="polite">
        <h3>Who holds it?</h3>
        {fault !== ''
          ? <p class="fault">{fault}</p>
          : found === undefined
          ? <p class="empty">{answer === null ? 'Asking the host…' : 'This host does not hold the name.'}</p>
          : <Peers explanation={found} />}
      </section>
    </>
  )
}

function Peers({ explanation: { cells, refused } }: { explanation: Explanation }): JSX.Element {
  const all = groupPending(cells)
  const unfollowed = all.filter(({ why }) => why === 'unfollowed')
  const isFolded = unfollowed.length > unfollowedMax
  const groups = isFolded ? all.filter(({ why }) => why !== 'unfollowed') : all
  const holders = (cells[0]?.heldBy ?? []).filter((host) => cells.every(({ heldBy }) => heldBy.includes(host))).sort()
  const codes = [...new Set(refused.map(({ code }) => code))]
  return (
    <ul>
      {groups.map(({ host, why, summary, reason }) => (
        <li key={`${host}\n${why}`}>
          <b class="catching">
            <Foreign text={host} />
          </b>{' '}
          {summary}.{' '}
          <p>
            {reason} <small>({why})</small>
          </p>
        </li>
      ))}
      {holders.map((host) => (
        <li key={host}>
          <b class="live">
            <Foreign text={host} />
          </b>{' '}
          holds every change.
        </li>
      ))}
      {isFolded && (
        <li>
          <details>
            <summary>{unfollowed.length} peers do not follow an identity that wrote it, and so lack that part.</summary>
            {unfollowed.map(({ host }) => (
              <p key={host}>
                <Foreign text={host} />
              </p>
            ))}
          </details>
        </li>
      )}
      {all.length + holders.length === 0 && <li class="empty">No peer is connected, and no expected peer lacks a change.</li>}
      {codes.length > 0 && <li class="fault">This host refused changes of the name ({codes.join(', ')}).</li>}
    </ul>
  )
}
