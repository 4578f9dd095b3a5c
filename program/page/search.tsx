/**
 * Keeps the search for names in the page's URL, so that a bookmark or a reload restores it.
 */
import { useEffect, useState } from 'preact/hooks'
import type { JSX } from 'preact'
import { kinds } from '../common/kinds.js'

/** A substring and a kind. An empty one matches all names. */
export type Search = { text: string; kind: string }

/** Debounce delay. Browsers limit how often a page may change its URL. */
const restMs = 300

function addressed(): Search {
  const given = new URLSearchParams(location.hash.slice(1))
  return { text: given.get('search') ?? '', kind: given.get('kind') ?? '' }
}

export function useSearch(): [Search, (search: Search) => void] {
  const [search, setSearch] = useState(addressed)
  useEffect(() => {
    const read = (): void => setSearch(addressed())
    addEventListener('hashchange', read)
    return () => removeEventListener('hashchange', read)
  }, [])
  useEffect(() => {
    const { text, kind } = search
    const hash = text === '' && kind === '' ? '' : `#${new URLSearchParams({ search: text, kind })}`
    if (hash === location.hash) return
    const timer = setTimeout(() => history.replaceState(null, '', hash === '' ? '#' : hash), restMs)
    return () => clearTimeout(timer)
  }, [search])
  return [search, setSearch]
}

export function SearchFields(
  { search: { text, kind }, onSearch }: { search: Search; onSearch: (search: Search) => void }
): JSX.Element {
  return (
    <div class="search">
      <input
        type="search"
        placeholder="Search names"
        aria-label="Search names"
        value={text}
        onInput={(event) => onSearch({ text: event.currentTarget.value, kind })}
      />
      <select aria-label="Kind" value={kind} onChange={(event) => onSearch({ text, kind: event.currentTarget.value })}>
        <option value="">all kinds</option>
        {kinds.map((one) => <option key={one}>{one}</option>)}
      </select>
    </div>
  )
}
