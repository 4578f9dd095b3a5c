/**
 * Shows names and values in a virtual list. The host does the search, and the page loads only the
 * rows near the visible ones.
 */
import { useEffect, useRef, useState } from 'preact/hooks'
import type { JSX } from 'preact'
import type { Row } from '../http/routes/status.js'
import { get } from './api.js'
import { useExplainDialog } from './explain.js'
import { Foreign, plain } from './foreign.js'
import { SearchFields, useSearch } from './search.js'
import { useCount, Writer } from './writer.js'

/** The height of a one-line row. Longer rows are higher, but only loaded rows are measured. */
const rowPx = 30
const marginRows = 20

/** Browsers limit the height of an element to some millions of pixels. */
const rowsMax = 400_000

type Found = { total: number; found: number; offset: number; rows: Row[] }

type ValuesProps = { base: string; changes: number; names: number; writable: boolean; gone: boolean }

export function Values({ base, changes, names, writable, gone }: ValuesProps): JSX.Element {
  const [search, setSearch] = useSearch()
  const { text, kind } = search
  /** The index of the topmost visible row. */
  const [top, setTop] = useState(0)
  const [found, setFound] = useState<Found | null>(null)
  const [fault, setFault] = useState('')
  const [dialog, onExplain] = useExplainDialog(base)
  const box = useRef<HTMLDivElement>(null)
  const asking = useRef<AbortController | null>(null)
  const first = Math.max(0, top - marginRows)
  const limit = Math.ceil((box.current?.clientHeight ?? 330) / rowPx) + 2 * marginRows
  const look = (): void => {
    asking.current?.abort()
    const abort = new AbortController()
    asking.current = abort
    const query = new URLSearchParams({ search: text, offset: `${first}`, limit: `${limit}`, ...(kind === '' ? {} : { kind }) })
    get<Found>(`${base}/names?${query}`, abort.signal).then((answer) => {
      setFound(answer)
      setFault('')
    }, (error: Error) => {
      if (!abort.signal.aborted) setFault(error.message)
    })
  }
  useEffect(() => {
    const timer = setTimeout(look, 80)
    return () => clearTimeout(timer)
  }, [text, kind, first, limit, base])
  // Views arrive several times a second. The list reloads less often.
  const slow = useThrottled(changes, 500)
  const [outcome, count] = useCount(base)
  // Reload after a reconnect too: a restarted host may report the same number of changes.
  useEffect(() => {
    if (!gone) look()
  }, [slow, gone, outcome])
  const many = Math.min(found?.found ?? 0, rowsMax)
  // The list may have shrunk below the requested offset.
  const offset = Math.min(found?.offset ?? 0, many)
  useEffect(() => {
    box.current?.scrollTo(0, 0)
    setTop(0)
  }, [search])
  const matches = found === null || (text === '' && kind === '') ? '' : `${found.found.toLocaleString('en')} of `
  const actions = { onCount: writable ? count : undefined, onExplain }
  const onScroll = (event: JSX.TargetedEvent<HTMLElement>): void => setTop(topOf(event.currentTarget, offset))
  return (
    <section class="panel values" aria-label="Values">
      <h2>
        Values <small>{matches}{names.toLocaleString('en')}</small>
      </h2>
      <SearchFields search={search} onSearch={setSearch} />
      <div class="rows" ref={box} tabIndex={0} role="list" aria-label="Names" onScroll={onScroll}>
        <div role="presentation" style={{ height: `${offset * rowPx}px` }} />
        {found?.found === 0 && (
          <p class="empty" role="listitem">
            {found.total === 0 ? 'There are no names yet.' : 'No name matches.'}
          </p>
        )}
        {found?.rows.map((row, i) => (
          <Line key={`${row.kind}\n${row.name}`} row={row} at={offset + i} of={found.found} {...actions} />
        ))}
        <div role="presentation" style={{ height: `${Math.max(0, many - offset - (found?.rows.length ?? 0)) * rowPx}px` }} />
      </div>
      {fault !== '' && !gone && <p class="fault" role="alert">{fault}</p>}
      {writable && <Writer outcome={outcome} onCount={count} />}
      {dialog}
    </section>
  )
}

/**
 * Returns the index of the topmost visible row. Outside the loaded rows it assumes one-line rows.
 */
function topOf(box: HTMLElement, offset: number): number {
  const rows = [...box.children].slice(1, -1) as HTMLElement[]
  const at = rows.findIndex((row) => row.offsetTop + row.offsetHeight > box.scrollTop)
  const isThere = at >= 0 && (rows[0]?.offsetTop ?? 0) <= box.scrollTop
  return isThere ? offset + at : Math.floor(box.scrollTop / rowPx)
}

type LineProps = {
  row: Row
  at: number
  of: number
  onCount: ((name: string) => void) | undefined
  onExplain: (row: Row) => void
}

/** Shows one name. A window has no button "explain", because `store.explain` knows no windows. */
function Line({ row, at, of, onCount, onExplain }: LineProps): JSX.Element {
  const { kind, name, value, elements } = row
  return (
    <div class="row" role="listitem" aria-posinset={at + 1} aria-setsize={of}>
      <span class="kind">{kind}</span>
      <span class="name">
        <Foreign text={name} />
      </span>
      <span class="value">
        {elements !== undefined && `${elements.toLocaleString('en')}: `}
        <Foreign text={value} />
      </span>
      {kind !== 'window' && (
        <button
          type="button"
          onClick={() => onExplain(row)}
          title="Which hosts hold this, and why others do not"
          aria-label={`explain ${plain(name)}`}
          aria-haspopup="dialog"
        >
          explain
        </button>
      )}
      {onCount !== undefined && kind === 'counter' && (
        <button
          type="button"
          onClick={() => onCount(name)}
          aria-label={`+1 to ${plain(name)}`}
        >
          +1
        </button>
      )}
    </div>
  )
}

/** Throttles a value: it changes at most once in `ms` milliseconds. */
function useThrottled(value: number, ms: number): number {
  const [shown, setShown] = useState(value)
  const at = useRef(0)
  useEffect(() => {
    const timer = setTimeout(() => {
      at.current = performance.now()
      setShown(value)
    }, Math.max(0, at.current + ms - performance.now()))
    return () => clearTimeout(timer)
  }, [value])
  return shown
}
