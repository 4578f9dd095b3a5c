/**
 * Shows a pub of private groups: its rooms, with their sizes and their peers.
 */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { rowsMax } from '../common/limits.js'
import type { RoomRow, RoomsAnswer } from '../groups/response-types.js'
import { figure, size } from './follows.js'
import { plain, Whole } from './foreign.js'
import { Owners } from './owners.js'
import { usePolled } from './polled.js'

const rowsFirst = 20

export function RoomsPage({ name }: { name: string }): JSX.Element {
  const [search, setSearch] = useState('')
  const [limit, setLimit] = useState(rowsFirst)
  const { answer, fault } = usePolled<RoomsAnswer>(`/rooms?${new URLSearchParams({ search, limit: `${limit}` })}`)
  const host = answer?.host ?? name
  useEffect(() => {
    document.title = `${plain(host)} – pull-gossip`
  }, [host])
  return (
    <>
      <header>
        <h1>
          <Whole text={host} />
        </h1>
        <p class={fault === '' ? 'flag coherent' : 'flag gone'} role="status">{fault || 'pub of private groups'}</p>
      </header>
      {answer !== null && (
        <div class={fault === '' ? 'panels' : 'panels old'}>
          <Summary answer={answer} />
          <section class="panel" aria-label="Rooms">
            <h2>Rooms</h2>
            <div class="search">
              <input
                type="search"
                placeholder="Search by label, owner or name"
                aria-label="Search rooms"
                autocapitalize="none"
                value={search}
                onInput={(event) => setSearch(event.currentTarget.value)}
              />
            </div>
            <p class="about">
              The pub cannot read them. Full and large ones come first. By default, each may take {size(answer.bytesMax)}{' '}
              of memory.
              {answer.hidesNames &&
                ' Labels, owners and whole names are hidden, because this page may be public. To see them, set --http-token.'}
            </p>
            <ul class="people rooms">
              {answer.rows.map((row) => <Line key={row.name} row={row} />)}
              {answer.found === 0 && (
                <li class="empty">
                  {search === '' ? 'Run `pull-gossip token issue`, or add a ticket to the tickets file.' : 'No room matches.'}
                </li>
              )}
            </ul>
            {answer.found > answer.rows.length && (
              <p class="more">
                <small>{figure(answer.found - answer.rows.length)} more; search to find one.</small>
                {limit < rowsMax && (
                  <button type="button" onClick={() => setLimit(Math.min(rowsMax, 5 * limit))}>Show more</button>
                )}
              </p>
            )}
          </section>
          <Owners answer={answer} />
        </div>
      )}
    </>
  )
}

function Summary(
  { answer: { tickets, peers, loaded, diskBytes, unwritable, oldTickets } }: { answer: RoomsAnswer }
): JSX.Element {
  const figures = {
    tickets: figure(tickets),
    connections: figure(peers),
    'in memory': figure(loaded),
    'on disk': size(diskBytes)
  }
  return (
    <section class="panel" aria-label="Summary">
      <div class="rates">
        {Object.entries(figures).map(([label, value]) => (
          <div class="rate" key={label}>
            <span class="label">{label}</span>
            <b>{value}</b>
          </div>
        ))}
      </div>
      {unwritable !== undefined && (
        <p class="fault" role="alert">
          Writes are refused: <Whole text={unwritable} />
        </p>
      )}
      {oldTickets !== undefined && (
        <p class="fault" role="alert">
          The old tickets stay: <Whole text={oldTickets} />
        </p>
      )}
    </section>
  )
}

function Line({ row }: { row: RoomRow }): JSX.Element {
  const { name, owner, diskBytes, heldBytes, bytesMax, hasTicket, isRetired, peers, isFull, file } = row
  const label = [row.label, owner].filter((text) => text !== '').join(' · ')
  const part = Math.min(1, (heldBytes ?? 0) / bytesMax)
  return (
    <li>
      <span>
        {label !== '' && (
          <>
            <Whole text={label} />
            <br />
          </>
        )}
        <span class="key">
          <Whole text={name} />
        </span>
      </span>
      <span class={isFull ? 'use away' : 'use'}>
        {diskBytes === 0 ? 'no data' : size(diskBytes)}
        {isFull ? ', full' : part > 0 && `, ${part < 0.01 ? '< 1' : Math.round(100 * part)} %`}
        <br />
        {hasTicket && !isRetired
          ? <small class={peers > 0 ? 'live' : ''}>{figure(peers)} connected</small>
          : <small class="catching">{isRetired ? 'retired' : 'no ticket'}</small>}
      </span>
      {!hasTicket && !isRetired && file !== undefined && (
        <small class="file">
          To free its space, stop the pub, and delete <code class="line">{file}</code>
        </small>
      )}
      <span class="share" aria-hidden="true">
        <span class="bar" style={{ width: `${100 * part}%` }} />
      </span>
    </li>
  )
}
