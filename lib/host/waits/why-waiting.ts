/**
 * Says which peers hold up `settled` or `ready`, and what the user can do about each.
 */
import { printable, shown } from '../../base/errors.js'
import type { Obstacle } from '../../protocol/sync/obstacle.js'
import type { Session } from '../../protocol/sync/session.js'
import type { Sessions } from '../../protocol/sync/sessions.js'
import { doubtOf, type Coherence } from '../core/coherence.js'

/** One sentence about a peer, and a remedy that may serve several peers. */
export type Holdup = { problem: string; remedy?: string | undefined }

/** A message names at most this many peers. */
export const shownPeersMax = 5

/** A peer on a slow line may need this long to say hello. */
const answerMs = 1_000

/** What each obstacle says about a peer. */
const obstacleTexts: Readonly<Record<Obstacle, string>> = {
  sendOff: 'gets no writes, because the stream to it has `send: false`',
  receiveOff: 'takes no writes, because its stream has `receive: false`',
  unfollowed: 'does not follow this identity, so it takes none of its writes',
  disk: "gets no new writes until this host's journal can be written again",
  ahead: 'has writes of this host that the journal here lacks, as after a restore from a backup',
  refused: 'refuses changes',
  expired: 'drops writes as expired, so check the clocks at both ends',
  forbidden: 'cannot confirm writes, because `authorize` does not let it read all names'
}

/** Explains an expected host that has no session. */
export function absenceOf(host: string, coherence: Coherence, sessions: Sessions): Holdup {
  if (coherence.joining.has(host)) return { problem: `Peer ${shown(host)} is still connecting.` }
  const problem = `Peer ${shown(host)} is not connected.`
  const hasAnswered = sessions.absent.get(host) != null
  if (coherence.named.has(host) && !hasAnswered) return { problem, remedy: otherNameIn(sessions, coherence) }
  if (!coherence.isExpectedByStream(host) || !hasAnswered) return { problem }
  const remedy = 'Connect again, because a peer stays expected after it has left if its stream had an `id` or a `host`. ' +
    'For peers that come and go, pass `expected: false` to createStream, or call `forget` with the name of the peer.'
  return { problem, remedy }
}

/** A host that was named in `expect`, and has never come, may be connected under another name. */
function otherNameIn(sessions: Sessions, { named }: Coherence): string | undefined {
  const other = [...sessions].find(({ peer, options }) => peer !== null && options.isLocal !== true && !named.has(peer.host))
  return other && `Peer ${shown(other.name)} is connected: \`expect\` takes the name that a store has in its option \`host\`.`
}

/** Explains a connected peer that is silent or has an obstacle; null if it may only be slow. */
export function obstacleOf({ name, heartbeat, refusedByPeer, obstacles: { current } }: Session): Holdup | null {
  if (current === 'refused') return refusalOf(`Peer ${shown(name)} ${obstacleTexts.refused}`, refusedByPeer)
  if (current !== null) return { problem: `Peer ${shown(name)} ${obstacleTexts[current]}.` }
  return heartbeat.silent ? silenceOf(name) : null
}

/** Explains a session that is not in sync. */
export function lagOf(session: Session, now: number): Holdup {
  const { name, peer, options: { id, host }, refusals, obstacles: { current } } = session
  if (peer === null) {
    const stream = id ?? host
    const problem = `Nothing has answered on ${stream === null ? 'a stream' : `the stream ${shown(stream)}`}.`
    const remedy = now - session.heartbeat.steadyAt < answerMs
      ? 'A new stream may only need more time, if both directions are piped.'
      : 'Check that both directions are piped, with the same codec at both ends.'
    return { problem, remedy }
  }
  const why = doubtOf(session)
  if (why === 'silent') return silenceOf(name)
  // The other obstacles are choices of the user, and do not keep a session from getting in sync.
  const obstacle = current === 'refused' || current === 'disk' ? obstacleOf(session) : null
  if (obstacle !== null) return obstacle
  if (why === 'refused') return refusalOf(`This host refuses changes of peer ${shown(name)}`, refusals.standing())
  if (why !== 'differs') return { problem: `Peer ${shown(name)} is still syncing.` }
  const remedy = 'If this lasts, check the clocks of all devices, because a value may have expired by only one of them.'
  return { problem: `Peer ${shown(name)} has not sent some changes that are known to exist.`, remedy }
}

/** Joins holdups to sentences. Each remedy is given once. */
export function textOf(holdups: readonly Holdup[]): string {
  const problems = [...new Set(holdups.map(({ problem }) => problem))]
  const rest = problems.length > shownPeersMax ? [`See peers() for ${problems.length - shownPeersMax} more.`] : []
  const remedies = new Set(holdups.flatMap(({ remedy }) => remedy ?? []))
  return printable([...problems.slice(0, shownPeersMax), ...rest, ...remedies].join(' '), Infinity)
}

export function slownessOf({ name }: Session): Holdup {
  return { problem: `Peer ${shown(name)} has not confirmed it yet.` }
}

export function silenceOf(host: string): Holdup {
  return { problem: `Peer ${shown(host)} has stopped answering.` }
}

export function refusalOf(what: string, counts: ReadonlyMap<string, number>): Holdup {
  // The code `room` means space, which a user of rooms would misread.
  const reasons = [...counts.keys()].map((code) => (code === 'room' ? 'for lack of space' : `with the code ${shown(code)}`))
  const remedy = counts.has('skew') ? 'Check the clocks at both ends.' : 'See "Refusals" in docs/reference/errors.md.'
  return { problem: `${what} ${reasons.join(' and ')}.`, remedy }
}
