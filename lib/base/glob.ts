/**
 * Matches a name against a glob pattern: `*` matches any text, and `?` matches one character. The
 * time is at most proportional to the pattern's length times the name's length.
 */
export function matches(pattern: string, name: string): boolean {
  const [glob, text] = [[...pattern], [...name]]
  let [i, j, star, mark] = [0, 0, -1, 0]
  while (j < text.length) {
    if (glob[i] === '*') {
      star = i
      mark = j
      i += 1
    } else if (glob[i] === '?' || glob[i] === text[j]) {
      i += 1
      j += 1
    } else if (star >= 0) {
      // Backtrack: the last `*` matches one more character.
      i = star + 1
      mark += 1
      j = mark
    } else {
      return false
    }
  }
  while (glob[i] === '*') i += 1
  return i === glob.length
}
