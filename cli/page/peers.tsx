/**
 * Shows the host's peers with their traffic, all members, and the newest changes and events.
 */
import type { JSX } from 'preact'
import type { Member } from '../../addons/node/mesh/members.js'
import type { NodePeer } from '../../addons/node/node.js'
import type { Obstacle } from '../../lib/protocol/sync/obstacle.js'
import type { TailLine, View } from '../http/routes/page-snapshots.js'
import { Foreign } from './foreign.js'
import { clock, short } from './rates.js'

/** Why a peer does not get this host's writes. */
const obstacles: Readonly<Record<Obstacle, string>> = {
  sendOff: 'is sent nothing',
  receiveOff: 'accepts nothing',
  unfollowed: 'does not follow this host',
  disk: 'waits for the journal here',
  ahead: 'knows more than the journal here',
  refused: 'refuses changes',
  expired: 'takes writes for expired',
  forbidden: 'reads only some names'
}

/** The obstacles that no setting and no user has chosen. */
const faults: ReadonlySet<Obstacle | undefined> = new Set(['disk', 'ahead', 'refused', 'expired'])

/** `isUnfollowed` means that this pub does not follow the peer. */
type Peer = NodePeer & { isUnfollowed: boolean }

function stateOf({ connected, silent, synced, obstacle, isUnfollowed }: Peer): string {
  if (isUnfollowed) return 'not followed: its writes are not kept'
  const state = !connected ? 'away' : silent ? 'silent' : synced ? 'in sync' : 'catching up'
  if (obstacle === undefined) return state
  return faults.has(obstacle) && state === 'in sync' ? obstacles[obstacle] : `${state}, ${obstacles[obstacle]}`
}

function isWell({ connected, silent, synced, obstacle, isUnfollowed }: Peer): boolean {
  return !isUnfollowed && connected && synced && !silent && !faults.has(obstacle)
}

/** The columns after a peer's name. The narrow layout omits cells with "–". */
const columns: [string, (peer: Peer) => string][] = [
  ['state', stateOf],
  ['lag', ({ lag }) => short(lag)],
  ['round trip', ({ rttMs }) => (rttMs === null ? '–' : `${rttMs.toFixed(1)} ms`)],
  ['changes in / out', ({ changesIn, changesOut }) => `${short(changesIn)} / ${short(changesOut)}`],
  ['bytes in / out', ({ bytesIn, bytesOut }) => `${short(bytesIn ?? 0)} / ${short(bytesOut ?? 0)}`],
  ['duplicates', ({ duplicates }) => (duplicates === 0 ? '–' : short(duplicates))],
  ['refused', refusedBy],
  ['address', ({ uri }) => uri ?? '–']
]

/** The roles are explicit, because screen readers ignore a table that CSS displays as blocks. */
export function Peers({ view }: { view: View }): JSX.Element {
  const peers = view.peers.map((peer) => ({ ...peer, isUnfollowed: view.pub?.unfollowed.includes(peer.host) === true }))
  const more = view.peersCount - view.peers.length
  return (
    <section class="panel peers" aria-label="Peers">
      <h2>
        Peers <small>{view.peersCount.toLocaleString('en')}</small>
      </h2>
      {view.peers.length === 0 ? <p class="empty">No host is connected or expected.</p> : (
        <table role="table" aria-label="Peers">
          <thead role="rowgroup">
            <tr role="row">
              {['host', ...columns.map(([name]) => name)].map((name) => (
                <th key={name} role="columnheader" scope="col">{name}</th>
              ))}
            </tr>
          </thead>
          <tbody role="rowgroup">
            {peers.map((peer) => (
              <tr key={peer.host} role="row" class={isWell(peer) ? '' : 'wrong'}>
                <th role="rowheader" scope="row">
                  <Foreign text={peer.host} />
                </th>
                {columns.map(([name, text]) => (
                  <td key={name} role="cell" data-label={name} class={text(peer) === '–' ? 'none' : ''}>
                    <Foreign text={text(peer)} />
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {more > 0 && <p class="empty">and {more} more</p>}
    </section>
  )
}

function refusedBy({ refused, refusedByPeer }: NodePeer): string {
  const text = [
    ...Object.entries(refused).map(([code, n]) => `${code} ${n}`),
    ...Object.entries(refusedByPeer).map(([code, n]) => `${code} ${n} there`)
  ]
  return text.length === 0 ? '–' : text.join(', ')
}

/** Lists the missing members first. */
export function Members({ members }: { members: readonly Member[] }): JSX.Element {
  const missing = members.filter(({ state }) => state === 'missing')
  return (
    <section class="panel members" aria-label="Members">
      <h2>
        Members <small>{members.length}{missing.length > 0 && `, ${missing.length} missing`}</small>
      </h2>
      <table aria-label="Members">
        <thead>
          <tr>{['host', 'state', 'addresses'].map((name) => <th key={name} scope="col">{name}</th>)}</tr>
        </thead>
        <tbody>
          {[...missing, ...members.filter(({ state }) => state !== 'missing')].map(({ host, state, since, uris }) => (
            <tr key={host} class={state === 'missing' ? 'wrong' : ''}>
              <th scope="row">
                <Foreign text={host} />
              </th>
              <td>{state} since {clock(since)}</td>
              <td>
                <Foreign text={uris.join(' ') || '–'} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  )
}

export function Tail({ lines }: { lines: readonly TailLine[] }): JSX.Element {
  return (
    <section class="panel tail" aria-label="Newest changes and events">
      <h2>Newest changes and events</h2>
      {lines.length === 0
        ? <p class="empty">Nothing was written or emitted since this page opened.</p>
        : (
          <ol tabIndex={0} aria-label="Newest changes and events">
            {lines.map(({ number, at, host, from, kind, name, text }) => (
              <li key={`${at} ${kind} ${number}`}>
                <time>{clock(at)}</time>{' '}
                <b>
                  <Foreign text={host} />
                </b>
                {from !== null && from !== host && (
                  <>
                    {' '}
                    by <Foreign text={from} />
                  </>
                )} <span class="kind">{kind}</span> <Foreign text={name} />{' '}
                <code>
                  <Foreign text={text} />
                </code>
              </li>
            ))}
          </ol>
        )}
    </section>
  )
}
