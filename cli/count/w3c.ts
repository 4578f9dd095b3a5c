/**
 * Reads the lines of a W3C extended log, as IIS, CloudFront and other CDNs write it.
 */
import { unquoted } from './csv-rows.js'

/** A line in which the log describes itself. */
const directive = /^#(?:Version|Software|Date|Start-Date|End-Date|Remark|(Fields)):(.*)$/

/** A text in quotes, in which a quote is doubled; or a word. */
const value = /"([^"]*(?:""[^"]*)*)"(?=\s|$)|\S+/g

/** The names in a `#Fields:` line. Empty for other directives, and null for any other line. */
export function directiveFields(line: string): string[] | null {
  const found = directive.exec(line)
  if (found === null) return null
  const [, isFields, declared = ''] = found
  return isFields === undefined ? [] : declared.trim().split(/\s+/)
}

/** Returns the values of a line. A value may have spaces if it is in quotes, or between tabs. */
export function valuesOf(line: string): string[] {
  if (line.includes('\t')) return line.trimEnd().split('\t').map((cell) => unquoted(cell.trim()))
  if (!line.includes('"')) return line.trim().split(/\s+/)
  return [...line.matchAll(value)].map(([word, quoted]) => quoted?.replaceAll('""', '"') ?? word)
}
