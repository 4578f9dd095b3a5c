/**
 * Keeps the folder, the search and the order in the page's URL, so that a bookmark or a reload
 * restores them.
 */
import { useContext, useEffect, useState } from 'preact/hooks'
import type { JSX, TargetedEvent } from 'preact'
import { kinds, signedKinds } from '../common/kinds.js'
import { PeopleContext } from './people.js'

/** A folder, a substring, a kind and a key of `orders`. An empty one is the default. */
export type Search = { prefix: string; search: string; kind: string; order: string }

const orders = { '': 'name, A to Z', last: 'name, Z to A', highest: 'counters, highest first', lowest: 'counters, lowest first' }

/** Debounce delay. Browsers limit how often a page may change its URL. */
const restMs = 300

export function isByValue({ order }: Search): boolean {
  return order === 'highest' || order === 'lowest'
}

/** The query of `/names` for a search. Only counters can be sorted by value. */
export function queryOf(given: Search): Record<string, string> {
  const { prefix, search, kind, order } = given
  const descending = order === 'last' || order === 'highest' ? '1' : '0'
  return isByValue(given) ? { prefix, search, kind: 'counter', order: 'value', descending } : { prefix, search, kind, descending }
}

function addressed(): Search {
  const given = new URLSearchParams(location.hash.slice(1))
  const [prefix = '', search = '', kind = '', order = ''] = ['prefix', 'search', 'kind', 'order'].map((key) =>
    given.get(key) ?? ''
  )
  return { prefix, search, kind, order: Object.hasOwn(orders, order) ? order : '' }
}

export function useSearch(): [Search, (search: Search) => void] {
  const [search, setSearch] = useState(addressed)
  useEffect(() => {
    const read = (): void => setSearch(addressed())
    addEventListener('hashchange', read)
    return () => removeEventListener('hashchange', read)
  }, [])
  useEffect(() => {
    const query = String(new URLSearchParams(Object.entries(search).filter(([, value]) => value !== '')))
    if (query === location.hash.slice(1)) return
    const timer = setTimeout(() => history.replaceState(null, '', `#${query}`), restMs)
    return () => clearTimeout(timer)
  }, [search])
  return [search, setSearch]
}

export function SearchFields({ search, onSearch }: { search: Search; onSearch: (search: Search) => void }): JSX.Element {
  const offered = useContext(PeopleContext) === null ? kinds : signedKinds
  const setter = (key: keyof Search) => (event: TargetedEvent<HTMLInputElement | HTMLSelectElement>): void => (
    onSearch({ ...search, [key]: event.currentTarget.value })
  )
  return (
    <div class="search">
      <input
        type="search"
        placeholder="Search names"
        aria-label="Search names"
        value={search.search}
        onInput={setter('search')}
      />
      <select aria-label="Kind" value={queryOf(search)['kind']} disabled={isByValue(search)} onChange={setter('kind')}>
        <option value="">all kinds</option>
        {offered.map((one) => <option key={one}>{one}</option>)}
      </select>
      <select aria-label="Order" value={search.order} onChange={setter('order')}>
        {Object.entries(orders).map(([order, text]) => <option key={order} value={order}>{text}</option>)}
      </select>
    </div>
  )
}
