/**
 * Extracts the value of `--by` from a line: from JSON, an access log, logfmt, or a column.
 *
 * Each format is read in one pass, so the time is linear in the length of the line.
 */
import { isIP } from 'node:net'
import { parseJson } from '../../lib/base/parse-json.js'
import { jsonTokens } from '../common/parse-number.js'
import { dockerRecord } from './container-logs.js'
import type { InputNotes } from './input-notes.js'

const accessFields = ['remote', 'user', 'method', 'path', 'status', 'bytes'] as const

type AccessField = (typeof accessFields)[number]

/** Whether `--by` is a column number, not a name. */
export function isColumnNumber(by: string): boolean {
  return /^\d+$/.test(by)
}

/** Returns the value of a field, or null. Writes a note for unreadable or ambiguous lines. */
export function fieldOf(line: string, by: string, notes: InputNotes): string | null {
  if (/^\s*\{/.test(line)) {
    const found = jsonField(line, by, notes)
    if (found === undefined) notes.once('json', 'some lines are not JSON objects; they count as "(none)".', line)
    const logged = found === null ? dockerRecord(line) : null
    return logged === null ? found ?? null : fieldOf(logged.log.trimEnd(), by, notes)
  }
  if (isColumnNumber(by)) return columnAt(line, Number(by), notes)
  const isAccess = accessFields.includes(by as AccessField)
  const found = isAccess ? accessField(line, by as AccessField) : undefined
  if (found !== undefined) return found
  const paired = pairField(line, by)
  if (paired !== null) return paired
  // JSON may follow a prefix, such as that of syslog.
  const prefixed = line.trimEnd().endsWith('}') ? jsonField(line.slice(line.indexOf('{')), by, notes) : undefined
  if (prefixed !== undefined) return prefixed
  if (!isAccess && accessField(line, 'status') !== undefined) {
    const fields = 'remote, user, method, path, status or bytes'
    notes.once('access', `--by takes ${fields} of an access log; its lines count as "(none)".`, line)
    return null
  }
  if (hasPairs(line)) return null
  const what = isAccess ? 'not in the common or combined format of access logs' : 'not JSON objects'
  notes.once(isAccess ? 'access' : 'json', `some lines are ${what}; they count as "(none)".`, line)
  return null
}

/** Whether a line is incomplete JSON, or an incomplete line of an access log. */
export function isTruncated(line: string): boolean {
  return /^\s*\{/.test(line) ? parseExactly(line) === undefined : isTruncatedAccessLine(line)
}

/** Returns a column between white space. With `notes`, refuses a line that may be TSV or CSV. */
export function columnAt(line: string, at: number, notes: InputNotes | null): string | null {
  const columns = line.trim().split(/\s+/)
  const found = columns[at - 1] || null
  if (notes === null) return found
  const hasTabs = line.includes('\t') && line.split('\t')[at - 1] !== found
  const hasCommas = columns.length === 1 && /[,;]/.test(line)
  if (hasTabs || hasCommas) {
    const advice = hasTabs ? '--format tsv to split at tabs only' : '--format csv to split at commas'
    notes.refuse(`columns are split at any white space. Use ${advice}, or --format text if this is right.`, line)
  }
  return found
}

/**
 * Returns a JSON field as text. `a.b` is the key "a.b", or "b" in the object at "a". Returns null
 * if the field is missing or null. Also returns null for an array or an object, with a note.
 * Returns undefined if the line is not JSON.
 */
function jsonField(line: string, path: string, notes: InputNotes): string | null | undefined {
  const parsed = parseExactly(line)
  if (parsed === undefined) return undefined
  const value = valueAtPath(parsed, path)
  if (typeof value !== 'object') return value === undefined ? null : String(value)
  const [key] = Object.keys(value ?? {})
  if (key !== undefined) {
    const [what, part] = Array.isArray(value) ? ['a list', 'its first element'] : ['an object', 'one of its fields']
    notes.once('nested', `${path} is ${what} in some lines; they count as "(none)". --by ${path}.${key} counts ${part}.`, line)
  }
  return null
}

function valueAtPath(value: unknown, path: string): unknown {
  if (typeof value !== 'object' || value === null) return undefined
  const fields = value as Record<string, unknown>
  if (Object.hasOwn(fields, path)) return fields[path]
  for (let dot = path.indexOf('.'); dot >= 0; dot = path.indexOf('.', dot + 1)) {
    const key = path.slice(0, dot)
    const below = Object.hasOwn(fields, key) ? valueAtPath(fields[key], path.slice(dot + 1)) : undefined
    if (below !== undefined) return below
  }
  return undefined
}

/** Gives long integers as texts, because JavaScript would round ids. Undefined if the line is not JSON. */
function parseExactly(line: string): unknown {
  try {
    // This rejects invalid text, on which `jsonTokens` would be slow.
    const value = parseJson(line)
    return /\d{16}/.test(line) ? parseJson(line.replace(jsonTokens, (one) => one.replace(/^-?\d{16,}$/, '"$&"'))) : value
  } catch {
    return undefined
  }
}

/**
 * Reads an access log in the common or combined format of Apache and nginx. Returns null if the
 * line lacks the field, as for an empty request. Returns undefined for a line in another format.
 */
export function accessField(line: string, field: AccessField): string | null | undefined {
  const time = line.indexOf(' [')
  const request = line.indexOf('] "', time)
  if (time < 0 || request < 0) return undefined
  const from = request + 3
  const end = closingQuote(line, from)
  // In this format, status and bytes directly follow the request.
  const [, status, bytes] = /^" (\d{3}) (\d+|-)(?: |$)/.exec(line.slice(end, end + 40)) ?? []
  if (status === undefined) return undefined
  if (field === 'status') return status
  if (field === 'bytes') return bytes
  return field === 'method' || field === 'path' ? requestOf(line.slice(from, end))[field] : clientOf(line.slice(0, time))[field]
}

/** Whether a line starts like an access log, and ends before the `bytes` field. */
function isTruncatedAccessLine(line: string): boolean {
  const time = line.search(/ \[\d\d\/[A-Z][a-z]{2}\//)
  const end = time < 0 ? -1 : line.indexOf(']', time)
  if (end < 0) return time >= 0
  const between = line.slice(end, end + 3)
  return '] "'.startsWith(between) && /^(?:" ?|" \d{1,3}|" \d{3} )?$/.test(line.slice(closingQuote(line, end + 3)))
}

/** Parses "GET /path HTTP/1.1". Other text, such as "-" or TLS bytes, has no method or path. */
function requestOf(request: string): Record<'method' | 'path', string | null> {
  const gap = request.indexOf(' ')
  const method = request.slice(0, gap)
  if (gap < 0 || !/^[A-Za-z_-]{1,32}$/.test(method)) return { method: null, path: null }
  const protocol = request.lastIndexOf(' HTTP/')
  return { method, path: request.slice(gap + 1, protocol > gap ? protocol : undefined) }
}

/**
 * Parses the text before the time: client, identd and user. A virtual host or a syslog prefix may
 * precede the client. If a proxy sent a list of addresses, the first address is the client.
 */
function clientOf(text: string): Record<'remote' | 'user', string | null> {
  const words = text.split(' ').filter((word) => word !== '')
  const isAddress = (word = ''): boolean => isIP(stripQuotes(word)) !== 0
  const isListed = (word = ''): boolean => word.endsWith(',')
  const isClient = (word = ''): boolean => isAddress(word) || isListed(word)
  let first = isClient(words[0]) ? 0 : Math.max(0, words.findLastIndex((word, i) => isAddress(word) && i + 2 < words.length))
  while (isClient(words[first - 1])) first -= 1
  let last = first
  while (isListed(words[last]) || isAddress(words[last + 1])) last += 1
  const remote = stripQuotes(words[first] ?? '')
  const user = words.slice(last + 2).join(' ')
  return { remote: remote === '' ? null : remote, user: user === '' ? null : user }
}

/** Strips the quotes and commas around an address. */
function stripQuotes(word: string): string {
  let [from, to] = [0, word.length]
  while (from < to && word[from] === '"') from += 1
  while (to > from && (word[to - 1] === '"' || word[to - 1] === ',')) to -= 1
  return word.slice(from, to)
}

/** Returns the value of a logfmt `key=value` pair, or null. Pairs inside quotes are ignored. */
export function pairField(line: string, key: string): string | null {
  const pair = `${key}=`
  let found = line.indexOf(pair)
  let quote = line.indexOf('"')
  for (let at = 0; found >= 0;) {
    if (quote >= 0 && quote < found) {
      at = closingQuote(line, quote + 1) + 1
      quote = line.indexOf('"', at)
    } else if (found === 0 || /\s/.test(line.charAt(found - 1))) return pairValue(line, found + pair.length)
    else at = found + pair.length
    if (found < at) found = line.indexOf(pair, at)
  }
  return null
}

function hasPairs(line: string): boolean {
  return /(?:^|\s)[\w.-]+=/.test(line)
}

/** An unquoted value ends at white space. A trailing comma or semicolon is dropped. */
function pairValue(line: string, from: number): string {
  if (line[from] !== '"') return line.slice(from).split(/\s/, 1).join('').replace(/[,;]$/, '')
  const text = line.slice(from + 1, closingQuote(line, from + 1))
  try {
    return parseJson(`"${text}"`) as string
  } catch {
    return text
  }
}

/** The index of the first unescaped quote at or after `from`, or the length of the line. */
function closingQuote(line: string, from: number): number {
  for (let at = from;;) {
    const quote = line.indexOf('"', at)
    if (quote < 0) return line.length
    let first = quote
    while (first > at && line[first - 1] === '\\') first -= 1
    // A pair of backslashes does not escape the quote.
    if ((quote - first) % 2 === 0) return quote
    at = quote + 1
  }
}
