/**
 * Shows whom a pub follows, what each identity uses of its share, and who waits to be followed.
 */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { rowsMax } from '../common/limits.js'
import type { Followed, FollowsAnswer } from '../http/routes/follows.js'
import { Foreign } from './foreign.js'
import { usePolled } from './polled.js'
import { short } from './rates.js'

const rowsFirst = 20

/** A member's own writes stop at this part of the share. */
const fullPart = 3 / 4

export const figure = (n: number): string => n.toLocaleString('en')

export function Follows({ base }: { base: string }): JSX.Element {
  const [search, setSearch] = useState('')
  const [limit, setLimit] = useState(rowsFirst)
  const { answer, fault } = usePolled<FollowsAnswer>(`${base}/follows?${new URLSearchParams({ search, limit: `${limit}` })}`)
  return (
    <section class="panel follows" aria-label="Followed">
      <h2>Followed {answer !== null && <small>{summaryOf(answer)}</small>}</h2>
      <div class="search">
        <input
          type="search"
          placeholder="Search people by name or identity"
          aria-label="Search people"
          autocapitalize="none"
          value={search}
          onInput={(event) => setSearch(event.currentTarget.value)}
        />
      </div>
      {answer === null ? <p class="empty">{fault || 'Asking the host…'}</p> : (
        <>
          <Unfollowed answer={answer} />
          <p class="about">
            The largest come first. Each has a share of{' '}
            {size(answer.shareBytes)}. Members with the same limit can write up to 75 % of it.
            {answer.hidesNames &&
              ' Names from the follow file are hidden, because this page may be public. To see them, set --http-token.'}
          </p>
          <ul class="people" aria-label="Followed identities">
            {answer.rows.map((row) => <Line key={row.identity} row={row} shareBytes={answer.shareBytes} />)}
            {answer.found === 0 && <li class="empty">No followed identity matches.</li>}
          </ul>
          {answer.found > answer.rows.length && (
            <p class="more">
              <small>{figure(answer.found - answer.rows.length)} more; search to find one.</small>
              {limit < rowsMax && <button type="button" onClick={() => setLimit(Math.min(rowsMax, 5 * limit))}>Show more</button>}
            </p>
          )}
        </>
      )}
    </section>
  )
}

function summaryOf({ isAll, total, blocked }: FollowsAnswer): string {
  return `${isAll ? `everybody; ${figure(total)} known` : figure(total)}${blocked === 0 ? '' : `, ${figure(blocked)} blocked`}`
}

function Line(
  { row: { identity, bytes, sealBytes, lives, isConnected }, shareBytes }: { row: Followed; shareBytes: number }
): JSX.Element {
  const part = bytes / shareBytes
  const percent = bytes > 0 && part < 0.01 ? '< 1' : Math.round(100 * part)
  return (
    <li>
      <span class="who">
        <a href={`#${new URLSearchParams({ prefix: `${identity}/` })}`} onClick={showValues}>
          <Foreign text={identity} />
        </a>{' '}
        {sealBytes > bytes && <small>{size(sealBytes)} of signatures{' '}</small>}
        {lives > 1 && <small>{figure(lives)} authors{' '}</small>}
        {isConnected && <small class="live">connected</small>}
      </span>
      <span class={part >= 0.95 * fullPart ? 'use away' : 'use'}>{bytes === 0 ? 'no data' : `${size(bytes)}, ${percent} %`}</span>
      <span class="share" aria-hidden="true">
        <span class="bar" style={{ width: `${Math.min(100, 100 * part)}%` }} />
      </span>
    </li>
  )
}

/** The link has chosen a folder. On a phone, that list is out of sight. */
function showValues(): void {
  document.querySelector('.values')?.scrollIntoView({ block: 'start' })
}

function Unfollowed({ answer: { unfollowed, unfollowedCount } }: { answer: FollowsAnswer }): JSX.Element | null {
  if (unfollowedCount === 0) return null
  return (
    <section class="unfollowed" aria-label="Connected, but not followed">
      <h3>
        Connected, but not followed <small>{figure(unfollowedCount)}</small>
      </h3>
      <p>
        This pub keeps nothing that they write.
        {unfollowed.some(({ isBlocked }) => !isBlocked) &&
          ' Anybody can connect, so ask the person for their identity first. Then add its line to the follow file.'}
      </p>
      <ul tabIndex={0} aria-label="Lines for the follow file">
        {unfollowed.map(({ identity, isBlocked }) => (
          <li key={identity}>
            {isBlocked
              ? (
                <>
                  <Foreign text={identity} /> is blocked.
                </>
              )
              : <code class="line">{identity}</code>}
          </li>
        ))}
        {unfollowedCount > unfollowed.length && (
          <li class="empty">{figure(unfollowedCount - unfollowed.length)} more; search to find one.</li>
        )}
      </ul>
    </section>
  )
}

export function size(bytes: number): string {
  return `${short(bytes)}${bytes < 1_000 ? ' ' : ''}B`
}
