/**
 * Shows and compares members' names, which the members choose themselves.
 */
import type { Listed } from './members.js'

export type Named = Pick<Listed, 'identity' | 'name'>

const typosMax = 8

/** A name must not move the cursor, or begin a line of its own. */
const printed = (name: string): string => name.replace(/[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu, '?')

/** Returns a member's line for a terminal. The name comes last. */
export function lineOf({ identity, name }: Named, ...columns: string[]): string {
  return [identity, ...columns, printed(name)].join(' ').trim()
}

/** Returns one text for names that differ only in spaces, in invisible characters, or in the form of their letters. */
function lookOf(name: string): string {
  return printed(name).replace(/\p{Default_Ignorable_Code_Point}/gu, '').normalize('NFKC').replace(/[\s\u2800]+/g, ' ').trim()
}

/** Whether an operator may mean a member by a word: it reads like their name, or is the start of their identity. */
export function canMean(word: string, { identity, name }: Named): boolean {
  return (word.length > 1 && identity.startsWith(word)) || (lookOf(word) !== '' && lookOf(word) === lookOf(name))
}

/** Whether a whole identity is a member's, apart from typos. Two real keys are never so alike. */
export function isTypoOf(typed: string, { identity }: Named): boolean {
  return identity.split('').filter((char, i) => char.toLowerCase() !== typed[i]?.toLowerCase()).length <= typosMax
}
