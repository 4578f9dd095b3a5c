/**
 * Validates audit messages.
 */
import { overLimit } from '../../base/connection-failures.js'
import { isCount } from '../../base/limits.js'
import type { Limits } from '../../base/limits.js'
import { areDigits } from '../../base/base64-digits.js'
import { areStrings, areTokens, isList, isPair, isToken, must, type Fields } from './checks.js'

/** Pairs of a hash tree address and its text. */
type Addressed = [address: string, text: string][]

/** A validated audit message. */
export type ParsedAudit = {
  type: 'audit'
  from: number
  salt: number
  bodies: boolean
  nodes: Addressed
  lists: Addressed
  spans: { spanMs: number; from: number; to: number; sums: Map<number, string> } | null
  found: number | null
  serve: 'all' | 'ends' | null
  asked: { name: string; kinds: string[] } | null
  held: string | null
}

export function parseAudit({ g, o, n, e, p, d, x, r, h }: Fields, { auditEntriesMax }: Limits): ParsedAudit {
  must(isPair(g) && g.every(isCount), 'g')
  must(d === undefined || isCount(d), 'g.d')
  must(h === undefined || isToken(h), 'g.h')
  const [from, salt] = g as [number, number]
  const [nodes, lists] = [parseNodes(n), parseAddressed(p, (_, positions) => areDigits(positions))]
  const spans = e === undefined ? null : parseSpans(e)
  const entries = nodes.length + lists.length + (spans?.sums.size ?? 0)
  if (entries > auditEntriesMax) {
    throw overLimit({ what: `an audit with ${entries} entries`, limit: 'auditEntriesMax', max: auditEntriesMax })
  }
  return {
    type: 'audit',
    from,
    salt,
    bodies: o === 1,
    nodes,
    lists,
    spans,
    found: d ?? null,
    serve: x === 'all' || x === 'ends' ? x : null,
    asked: r === undefined ? null : parseAsked(r),
    held: h ?? null
  }
}

const addressPattern = /^(?:[0-9]{1,16}\.|[A-Za-z0-9_-]{0,2})$/

/** Parses the checksums of each address's 64 children: five digits or five dots each. */
function parseNodes(n: unknown): Addressed {
  return parseAddressed(n, (_, sums) => sumsPattern.test(sums) && sums.length === 320)
}

/** One or more checksums: five digits or five dots each. */
const sumsPattern = /^(?:[A-Za-z0-9_-]{5}|\.{5})+$/

function parseAddressed(list: unknown = [], isValid: (address: string, text: string) => boolean): Addressed {
  const isEntry = (entry: unknown): entry is [string, string] =>
    areStrings(entry, 2) && addressPattern.test(entry[0] as string) && isValid(entry[0] as string, entry[1] as string)
  must(isList(list, isEntry), 'g.n')
  return list
}

function parseSpans(e: unknown): ParsedAudit['spans'] {
  must(Array.isArray(e) && e.length === 4, 'g.e')
  const [spanMs, from, to, list] = e as unknown[]
  const isSum = (entry: unknown): entry is [number, string] =>
    isPair(entry) && isCount(entry[0]) && typeof entry[1] === 'string' && entry[1].length === 5 && sumsPattern.test(entry[1])
  must(isCount(spanMs) && isCount(from) && isCount(to) && isList(list, isSum), 'g.e')
  return { spanMs, from, to, sums: new Map(list) }
}

function parseAsked(r: unknown): { name: string; kinds: string[] } {
  must(isPair(r) && typeof r[0] === 'string' && areTokens(r[1]), 'g.r')
  const [name, kinds] = r as [string, string[]]
  return { name, kinds }
}
