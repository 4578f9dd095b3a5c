/**
 * Adds a sample only if its stored form is new: it has other files, tables, keys, fields, types or
 * format numbers than each sample of its name. IDs, times, checksums and encrypted bytes do not
 * count. When in doubt, a form is new, because a needless sample costs less than a missing one.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { samplesFolder } from './archive.js'

/** A longer array is a list. In a shorter one, each position may have its own meaning. */
const tupleLengthMax = 12

/** Words that have a digit, or are long, count as IDs. */
const ids = /[\w+/%=-]*(?:\d|[\w+/%=-]{10})[\w+/%=-]*/g

/** Writes a sample such as `dumps/club.json.gz` into a release's folder, unless its form is known. Returns what it did. */
export function addSample(version: string, name: string, sample: unknown, isForced: boolean): string {
  const [file, text] = [join(samplesFolder, version, name), JSON.stringify(sample)]
  if (existsSync(file)) return `${version} has ${name} already`
  const form = formOf(JSON.parse(text))
  const twin = isForced ? undefined : readdirSync(samplesFolder).find((other) => {
    const path = join(samplesFolder, other, name)
    return existsSync(path) && formOf(JSON.parse(String(gunzipSync(readFileSync(path))))).symmetricDifference(form).size === 0
  })
  if (twin !== undefined) return `left out ${name}: it has the form of ${twin}`
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, gzipSync(text, { level: 9 }))
  return `wrote ${file}`
}

/** Returns a line for each path and type in a sample, also in the JSON that its texts and files contain. */
export function formOf(value: unknown, path = '', form = new Set<string>()): Set<string> {
  if (typeof value === 'string') {
    const { parts, rest } = splitJson(value)
    for (const { letter, json } of parts) formOf(json, letter, form)
    // In an SQL dump, the definitions of tables and functions count word for word.
    const masked = (line: string): string =>
      path === '.sql' && !/^(INSERT |SELECT pg_catalog|-- Dumped )/.test(line) ? line : line.replace(ids, '#')
    for (const line of rest.includes('\0') ? ['bytes'] : rest.split('\n')) form.add(`${path}: "${masked(line)}"`)
  } else if (Array.isArray(value)) {
    const hasPosition = (one: unknown): boolean => value.length <= tupleLengthMax && Object(one) !== one
    value.forEach((one, i) => formOf(one, `${path}[${hasPosition(one) ? i : ''}]`, form))
  } else if (typeof value === 'object' && value !== null) {
    for (const [key, one] of Object.entries(value))
      formOf(one, `${path}.${/^[a-z]+$/i.test(key) ? key : key.replace(ids, '#')}`, form)
  } else {
    form.add(`${path}: ${value === null || /\.(format|version)$/.test(path) ? JSON.stringify(value) : typeof value}`)
  }
  return form
}

/** Takes the arrays and objects out of a text, each with the letter before it, which says what an entry of a journal is. */
function splitJson(text: string): { parts: { letter: string; json: unknown }[]; rest: string } {
  const parts: { letter: string; json: unknown }[] = []
  let [rest, from] = ['', 0]
  for (const { index } of text.matchAll(/[[{]/g)) {
    const found = index < from ? null : jsonAtStart(text.slice(index))
    if (found === null) continue
    parts.push({ letter: text.charAt(index - 1).replace(/[^a-z]/, ''), json: found.json })
    rest += text.slice(from, index)
    from = index + found.length
  }
  return { parts, rest: rest + text.slice(from) }
}

/** Returns the array or object with which a text begins. Random bytes often look like a very short one. */
function jsonAtStart(text: string): { json: unknown; length: number } | null {
  let depth = 0
  for (const { 0: token, index } of text.matchAll(/"(?:[^"\\\n]|\\.)*"|[[\]{}\n]/g)) {
    if (token === '[' || token === '{') depth += 1
    if (token === ']' || token === '}') depth -= 1
    if (depth > 0 && token !== '\n') continue
    try {
      return index < 4 ? null : { json: JSON.parse(text.slice(0, index + 1)), length: index + 1 }
    } catch {
      return null
    }
  }
  return null
}
