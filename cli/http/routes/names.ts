/**
 * Serves `GET /names`: a page of names with their values, sorted by name or by value.
 */
import { isNameListed } from '../../../lib/host/core/inspect.js'
import { positionOf, type Position, type Selection } from '../../../lib/base/query.js'
import { catalogOf } from '../../../lib/host/store/query/query-catalog.js'
import { LiveQuery } from '../../../lib/host/store/query/live-query.js'
import { rankedSource } from '../../../lib/host/store/query/row-sources.js'
import type { Store } from '../../../lib/host/store/store.js'
import { kinds } from '../../common/kinds.js'
import { rowsMax } from '../../common/limits.js'
import { atPath, Refusal, type Request, type Route } from '../answer.js'
import { parametersOf } from '../api/table.js'
import { match, Query } from '../query.js'
import { matcherOf, type Search } from '../state/name-directory.js'
import type { HostStateWatch } from '../state/host-state.js'
import { doubted } from './value-answer.js'
import { rowOf, type Row } from './status.js'

/**
 * One page. The order by value has no `total`, `found` and `offset`. `total` includes the names
 * under `_server/`, even for a request whose `rows` leave them out.
 */
export type NamesAnswer = { total?: number; found?: number; offset?: number; rows: Row[]; next: string | null }

const orders = ['name', 'value'] as const

export function namesRoute(watch: HostStateWatch): Route {
  return atPath('names', async (request) => ({ json: { ...await names(watch, request), ...doubted(watch.node.store) } }), [
    'DELETE'
  ])
}

async function names(watch: HostStateWatch, request: Request): Promise<NamesAnswer> {
  const { store } = watch.node
  const query = new Query(request.query, parametersOf('/names'))
  const search = { text: query.text('search') ?? '', kind: query.one('kind', kinds), isServer: request.isServer }
  const { isByValue, descending } = orderIn(query)
  const prefix = query.text('prefix') ?? ''
  const [offset, limit] = [query.whole('offset', 0, Number.MAX_SAFE_INTEGER), query.whole('limit', 100, rowsMax)]
  const { cursor, name, kind } = startIn(store, query, isByValue)
  if (name === null && kind !== null) throw new Refusal(400, 'afterKind goes with a name in after.')
  if ((isByValue || cursor !== null) && (offset > 0 || name !== null)) {
    throw new Refusal(400, `${isByValue ? 'order=value' : 'cursor'} takes no offset and no after: pass "next" as cursor.`)
  }
  if (isByValue) return ranked(store, search, { prefix, kind: 'counter', isByValue, descending, limit, after: cursor })
  // Without a kind, `after` skips the name in all kinds. Kinds are ASCII.
  const after = name === null ? cursor : { name, kind: kind ?? (descending ? '' : '\uffff') }
  const { directory } = watch
  const { names: found, next, ...counts } = await directory.list(search, { prefix, descending, after, offset, limit })
  return { total: directory.size, ...counts, rows: found.map((one) => rowOf(store, one.kind, one.name, one.spansOf)), next }
}

async function ranked(store: Store, search: Search, selection: Selection): Promise<NamesAnswer> {
  const { text, kind, isServer } = search
  if (kind !== null && kind !== 'counter') throw new Refusal(400, `order=value sorts only the kind counter, not ${kind}.`)
  const matches = matcherOf(search)
  const filter = { key: JSON.stringify([text, isServer]), fits: (name: string) => matches({ kind: 'counter', name }) }
  // Visitors must not keep the operator's commands from ranking.
  const { rankings, clientRankings } = catalogOf(store)
  const source = rankedSource(isServer ? rankings : clientRankings, selection, filter)
  const { rows, next } = await new LiveQuery(store, selection, source).ready()
  return { rows: rows.map(({ name }) => rowOf(store, 'counter', name)), next }
}

/** A minus before the order means "descending", as in many APIs. */
function orderIn(query: Query): { isByValue: boolean; descending: boolean } {
  const text = query.text('order') ?? ''
  if (/-\s*$/.test(text))
    throw new Refusal(400, 'order ends with a minus: for the highest first, write order=-value or order=-name.')
  const reversed = /^\s*-(.+)/.exec(text)?.[1]
  const order = (reversed === undefined ? null : match(reversed, orders)) ?? query.one('order', orders)
  const descending = query.flag('descending')
  if (reversed !== undefined && !descending && query.text('descending') !== null) {
    throw new Refusal(400, `order=-${order} puts the highest first, so leave descending out.`)
  }
  return { isByValue: order === 'value', descending: descending || reversed !== undefined }
}

/** Where a page starts: at a cursor, or after a name and perhaps its kind. */
type Start = { cursor: Position | null; name: string | null; kind: string | null }

/** An empty text asks for the first page. `after` may hold a cursor, as in a query of the library. */
function startIn({ core }: Store, query: Query, isByValue: boolean): Start {
  const [cursor, after, kind] = [query.text('cursor') || null, query.text('after') || null, query.one('afterKind', kinds)]
  const isCursor = cursor === null && kind === null && after !== null &&
    (positionOf(after, true) ?? positionOf(after, false)) !== undefined && !kinds.some((one) => isNameListed(core, one, after))
  const [text, name] = isCursor ? [after, null] : [cursor, after]
  const position = text === null ? null : positionOf(text, isByValue)
  if (position !== undefined) return { cursor: position, name, kind }
  throw new Refusal(400, 'cursor must be the "next" of an earlier answer with the same order.', 'ERR_OPTION')
}
