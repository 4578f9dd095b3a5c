/**
 * Shows names and values in a virtual list. The host searches and sorts, and the page loads only
 * the rows near the visible ones.
 */
import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import type { JSX, RefObject } from 'preact'
import type { Row } from '../http/routes/status.js'
import { get } from './api.js'
import { Foreign, plain } from './foreign.js'
import { isOthers, PeopleContext, piecesOf, shortened, type People } from './people.js'
import { clock, fromNow } from './rates.js'
import { isByValue, queryOf, type Search } from './search.js'

/** The height of a one-line row. Longer rows are higher, but only loaded rows are measured. */
const rowPx = 30
const marginRows = 20

/** Browsers limit the height of an element to some millions of pixels. */
const rowsMax = 400_000

/** The rows of an order by value. Such an order has no offsets, so the list ends there. */
const rankedMax = 200

/** The characters of a value in a row. The dialog shows the rest. */
const previewMax = 44

/** `prefix` is the folder of the rows. `end` says why the list is shorter than the result. */
type Found = { total: number; found: number; offset: number; rows: Row[]; prefix: string; end: string }

type List = { found: Found | null; fault: string; onTop: (index: number) => void }

/** Whenever one of these changes, the list loads again. */
type Causes = { changes: number; gone: boolean; outcome: unknown }

/** Loads the rows that `box` shows. */
export function useNames(
  base: string,
  search: Search,
  box: RefObject<HTMLElement | null>,
  { changes, gone, outcome }: Causes
): List {
  /** The index of the topmost visible row. */
  const [top, setTop] = useState(0)
  const [found, setFound] = useState<Found | null>(null)
  const [fault, setFault] = useState('')
  const asking = useRef<{ path: string; abort: AbortController; isStale: boolean } | null>(null)
  const limit = Math.ceil((box.current?.clientHeight ?? 330) / rowPx) + 2 * marginRows
  const range = isByValue(search) ? { limit: `${rankedMax}` } : { offset: `${Math.max(0, top - marginRows)}`, limit: `${limit}` }
  const path = `${base}/names?${new URLSearchParams({ ...queryOf(search), ...range })}`
  const look = (): void => {
    // A slow answer must still arrive while changes keep coming.
    if (asking.current?.path === path) return void (asking.current.isStale = true)
    asking.current?.abort.abort()
    const asked = asking.current = { path, abort: new AbortController(), isStale: false }
    void get<Found & { next?: string | null }>(path, asked.abort.signal).then((answer) => {
      setFound({ ...(isByValue(search) ? ranked(answer) : { ...answer, end: endOf(answer) }), prefix: search.prefix })
      setFault('')
    }, (error: Error) => {
      if (!asked.abort.signal.aborted) setFault(error.message)
    }).then(() => {
      if (asking.current !== asked) return
      asking.current = null
      if (asked.isStale) look()
    })
  }
  useEffect(() => {
    const timer = setTimeout(look, 80)
    return () => clearTimeout(timer)
  }, [path])
  // Views arrive several times a second. The list reloads less often.
  const slow = useThrottled(changes, 500)
  // Reload after a reconnect too: a restarted host may report the same number of changes.
  useEffect(() => {
    if (!gone) look()
  }, [slow, gone, outcome])
  useEffect(() => {
    box.current?.scrollTo(0, 0)
    setTop(0)
  }, [search])
  return { found, fault, onTop: setTop }
}

function ranked(answer: Found & { next?: string | null }): Found {
  const end = typeof answer.next === 'string' ? `These are the first ${rankedMax}. Choose a folder to see others.` : ''
  return { ...answer, offset: 0, found: answer.rows.length, end }
}

function endOf({ found }: Found): string {
  return found > rowsMax
    ? `The list scrolls through ${rowsMax.toLocaleString('en')} names. Search, or reverse the order, for others.`
    : ''
}

type Actions = { onCount: ((name: string) => void) | undefined; onOpen: (row: Row) => void }

export function NameList(
  { list: { found, onTop }, box, ...actions }: { list: List; box: RefObject<HTMLDivElement | null> } & Actions
): JSX.Element {
  const many = Math.min(found?.found ?? 0, rowsMax)
  // The list may have shrunk below the requested offset.
  const offset = Math.min(found?.offset ?? 0, many)
  return (
    <>
      <div
        class="rows"
        ref={box}
        tabIndex={0}
        role="list"
        aria-label="Names"
        onScroll={(event) => onTop(topOf(event.currentTarget, offset))}
      >
        <div role="presentation" style={{ height: `${offset * rowPx}px` }} />
        {(found?.found ?? 0) === 0 && (
          <p class="empty" role="listitem">
            {found === null ? 'Asking the host…' : found.total === 0 ? 'There are no names yet.' : 'No name matches.'}
          </p>
        )}
        {found?.rows.map((row, i) => (
          <Line key={`${row.kind}\n${row.name}`} row={row} at={offset + i} found={found} {...actions} />
        ))}
        <div role="presentation" style={{ height: `${Math.max(0, many - offset - (found?.rows.length ?? 0)) * rowPx}px` }} />
      </div>
      {found !== null && found.end !== '' && <small>{found.end}</small>}
    </>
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

/** Shows one name, without the folder that all rows share. */
function Line({ row, at, found, onCount, onOpen }: { row: Row; at: number; found: Found } & Actions): JSX.Element {
  const { kind, name, value, elements, expire } = row
  const people = useContext(PeopleContext)
  const spoken = plain(shortened(name, people))
  return (
    <div class="row" role="listitem" aria-posinset={at + 1} aria-setsize={found.found}>
      <span class="kind">{kind}</span>
      <button type="button" class="name" aria-label={`${kind} ${spoken}`} aria-haspopup="dialog" onClick={() => onOpen(row)}>
        <Foreign text={name.slice(found.prefix.length) || name} />
      </button>
      {expire !== undefined && <small class="expiry" title={clock(expire)}>expires {fromNow(expire)}</small>}
      <span class="value">
        {elements !== undefined && <small>{elements.toLocaleString('en')} {elements === 1 ? 'element' : 'elements'} </small>}
        <Foreign text={previewOf(value, people)} />
      </span>
      {onCount !== undefined && kind === 'counter' && !isOthers(name, people) && (
        <button type="button" onClick={() => onCount(name)} aria-label={`+1 to ${spoken}`}>+1</button>
      )}
    </div>
  )
}

/** Cuts a value, but never inside an identity, which is shown short. */
function previewOf(value: string, people: People | null): string {
  const [before = '', identity = ''] = piecesOf(value, people)
  const end = before.length < previewMax ? Math.max(previewMax, before.length + identity.length + 1) : previewMax
  return value.length <= end ? value : `${value.slice(0, end).replace(/[\ud800-\udbff]$/, '')}…`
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
