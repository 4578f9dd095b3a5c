/**
 * Reads the query of a request.
 *
 * It accepts unambiguous variants: letter case, plurals, `old=true`. unused-parameters.ts has refused
 * all other parameters.
 */
import { distance } from 'fastest-levenshtein'
import { Refusal } from './refusal.js'

export class Query {
  private readonly values = new Map<string, string>()

  constructor(given: URLSearchParams, known: readonly string[]) {
    for (const [key, value] of given) {
      const name = match(key, known)
      if (name !== null && !this.values.has(name)) this.values.set(name, value)
    }
  }

  text(name: string): string | null {
    return this.values.get(name) ?? null
  }

  /** Reads a parameter that must be one of `words`. */
  one<Word extends string>(name: string, words: readonly Word[]): Word | null {
    const text = this.text(name)
    // A form sends an empty value if nothing was selected.
    if (text === null || text === '') return null
    // A leading minus means "descending" or "not" in many APIs, so it is not a separator.
    const word = /^\s*-/.test(text) ? null : match(text, words)
    if (word !== null) return word
    throw new Refusal(400, `${name} is ${words.join(' or ')}, not ${JSON.stringify(text)}.`)
  }

  /** Reads a boolean parameter. */
  flag(name: string): boolean {
    const text = this.text(name)?.toLowerCase()
    if (text === undefined || ['0', 'false', 'no'].includes(text)) return false
    if (['1', 'true', 'yes', ''].includes(text)) return true
    throw new Refusal(400, `${name} is 1 or 0, not ${JSON.stringify(text)}.`)
  }

  /** Reads a whole number up to `max`. Returns `unless` if the parameter is missing. */
  whole(name: string, unless: number, max: number): number {
    const text = this.text(name)
    if (text === null) return unless
    const n = Number(text)
    if (/^\d{1,15}$/.test(text) && n <= max) return n
    throw new Refusal(400, `${name} must be a whole number up to ${max}.`)
  }
}

/** Finds a word, ignoring letter case, separators and plurals. */
export function match<Word extends string>(text: string, words: readonly Word[]): Word | null {
  return words.find((word) => word === text) ?? words.find((word) => folded(word) === folded(text)) ?? null
}

function folded(text: string): string {
  return text.toLowerCase().replace(/s(?=$|\W)/g, '').replace(/[-_: ]/g, '')
}

/** Returns the word that a misspelt text resembles. */
export function nearest(text: string, words: readonly string[]): string | undefined {
  return match(text, words) ??
    words.find((word) => distance(word, text) <= Math.max(1, Math.floor(word.length / 3)) || sorted(word) === sorted(text))
}

function sorted(text: string): string {
  return [...text].sort().join('')
}
