/**
 * Finds what a user meant by a misspelt name, such as that of an option or an event, and by an expiry
 * that is not in milliseconds since 1970.
 */

/** As an instant, this is in 1973. As a duration, it is three years. */
const durationMsMax = 1e11

/** As seconds since 1970, these are 2020 and 2100. As durations, they are 18 and 47 days. */
const secondsMin = 1.6e9
const secondsMax = 4.1e9
const hourMs = 3_600_000

/**
 * Returns the known word that `word` most resembles, if there is one. It finds wrong capitals, a few
 * wrong letters, swapped letters or parts (`maxCells`), and a wrong ending (`timeout` for `timeoutMs`).
 */
export function nearest(word: string, known: readonly string[]): string | undefined {
  const typed = word.toLowerCase()
  let best: string | undefined
  let least = Infinity
  for (const one of known) {
    const edits = editsIfSimilar(typed, one.toLowerCase())
    if (edits >= least) continue
    best = one
    least = edits
  }
  return best
}

/** Returns ` (did you mean "host"?)` for a message, or an empty text if no known word is similar. */
export function didYouMean(word: string, known: readonly string[]): string {
  const meant = nearest(word, known)
  return meant === undefined ? '' : ` (did you mean "${meant}"?)`
}

/** Returns a sentence without its full stop if a past expiry looks like a duration or seconds, otherwise null. */
export function durationAdvice(expire: unknown): string | null {
  if (typeof expire !== 'number' || expire >= durationMsMax) return null
  const isSeconds = expire >= secondsMin && expire < secondsMax && expire % hourMs !== 0
  const remedy = isSeconds ? `for a time in seconds pass ${expire} * 1000` : `for a duration pass Date.now() + ${expire}`
  return `An expiry is a time in milliseconds since 1970, so ${remedy}`
}

/** The number of edits between two words, or Infinity if one is no typo of the other. */
function editsIfSimilar(a: string, b: string): number {
  const shorter = Math.min(a.length, b.length)
  const longerBy = Math.abs(a.length - b.length)
  if (a === b) return 0
  // Another ending counts as one edit if it is one letter, and always as less than two.
  if (shorter >= 3 && (a.startsWith(b) || b.startsWith(a))) return 2 - 1 / longerBy
  const editsMax = Math.max(1, shorter / 3)
  // This also keeps the work small if a word is very long.
  if (longerBy > editsMax) return Infinity
  const edits = sorted(a) === sorted(b) ? 1 : levenshtein(a, b)
  return edits <= editsMax ? edits : Infinity
}

function sorted(word: string): string {
  return word.split('').sort().join('')
}

/** How many letters must be added, removed or replaced to turn `a` into `b`. */
function levenshtein(a: string, b: string): number {
  // The distances between the letters of `a` so far, and the first 1, 2, … letters of `b`.
  let row = b.split('').map((_, j) => j + 1)
  for (let i = 0; i < a.length; i += 1) {
    let [diagonal, left] = [i, i + 1]
    row = row.map((above, j) => {
      left = Math.min(above + 1, left + 1, diagonal + (a[i] === b[j] ? 0 : 1))
      diagonal = above
      return left
    })
  }
  return row.at(-1) ?? a.length
}
