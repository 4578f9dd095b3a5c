/**
 * Shows the owners at a pub of groups, and what each uses of its quota.
 */
import type { JSX } from 'preact'
import type { OwnerRow, RoomsAnswer } from '../groups/response-types.js'
import { figure, size } from './follows.js'
import { Whole } from './foreign.js'

export function Owners({ answer: { owners, ownersFound } }: { answer: RoomsAnswer }): JSX.Element | null {
  if (owners.length === 0) return null
  return (
    <section class="panel" aria-label="Owners">
      <h2>Owners</h2>
      <p class="about">They create and move groups with their tokens. Those with the most data come first.</p>
      <ul class="people rooms">{owners.map((row) => <Line key={row.name} row={row} />)}</ul>
      {ownersFound > owners.length && (
        <p class="more">
          <small>{figure(ownersFound - owners.length)} more; search to find one.</small>
        </p>
      )}
    </section>
  )
}

function Line({ row: { name, hasToken, rooms, roomsMax, admissions, dailyMax, diskBytes } }: { row: OwnerRow }): JSX.Element {
  return (
    <li>
      <span>
        <Whole text={name} />
        <br />
        {hasToken
          ? <small>{figure(admissions)} of {figure(dailyMax)} new in 24 h</small>
          : <small class="catching">no token</small>}
      </span>
      <span class={rooms >= roomsMax ? 'use away' : 'use'}>
        {figure(rooms)} of {figure(roomsMax)} rooms
        <br />
        <small>{diskBytes === 0 ? 'no data' : size(diskBytes)}</small>
      </span>
      <span class="share" aria-hidden="true">
        <span class="bar" style={{ width: `${100 * Math.min(1, rooms / roomsMax)}%` }} />
      </span>
    </li>
  )
}
