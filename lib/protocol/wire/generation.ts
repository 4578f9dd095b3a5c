/**
 * Defines the *generation* of a network: a random name that each renewal draws (journal/renew).
 *
 * A renewed store has its old values under a new author. A change from before would count a second
 * time, so hellos, journals and exports name their generation, and another one is refused.
 *
 * The generation is appended to the hello's `net` and to the journal's host. So a peer that
 * knows no generations refuses a renewed host too.
 */

/** Null if the network was never renewed. */
export type Generation = string | null

/** A generation is a multiple of this prime. One wrong digit, or two swapped ones, break that. */
export const generationFactor = 251n

/** Whether a value is `g` and 16 hexadecimal digits that pass the check for typing errors. */
export function isGeneration(value: unknown): value is string {
  return typeof value === 'string' && /^g[0-9a-f]{16}$/.test(value) && BigInt(`0x${value.slice(1)}`) % generationFactor === 0n
}

export function withGeneration(text: string, generation: Generation): string {
  return generation === null ? text : `${text}~generation ${generation}`
}

/** Reverses `withGeneration`. */
export function splitGeneration(marked: string): [text: string, generation: Generation] {
  const [, text = marked, generation = null] = /^(.*)~generation (g[0-9a-f]{16})$/s.exec(marked) ?? []
  return [text, generation]
}

/** Says how the generation of a journal or an export differs from this host's. */
export function otherGeneration(subject: string, its: Generation, own: Generation): string {
  const named = (generation: Generation): string => generation === null ? 'no generation' : `the generation ${generation}`
  return `${subject} has ${named(its)}, and this host has ${named(own)} (docs/operations/years.md)`
}
