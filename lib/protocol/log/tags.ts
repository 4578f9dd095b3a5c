/**
 * Defines the *tag* `@start.seq`, with which the part of a counter's or a set's cell begins if the cell has a start (uses.ts).
 *
 * An author never begins a second cell at the same part. So no write replaces a cell that its host has
 * dropped, while a peer has kept it alive.
 */

/** The tag of a new cell in the use that began at `start`. `seq` is the next seq of the cell's author. */
export function tagFor(start: number, seq: number): string {
  // V8 keeps the result of a template in pieces, which take more memory and are slower to read.
  return start === 0 ? '' : ['@', start, '.', seq].join('')
}

const [zero, atSign] = [0x30, 0x40]

/** A write asks several times about one part. */
const last = { dated: '', start: 0, part: '', place: '' }

/** A set's part without its tag: `=` and an element, or the empty text for a clear. A part without a valid tag stays as it is. */
export function placeOf(part: string): string {
  if (!hasTag(part)) return part
  if (part === last.part) return last.place
  last.part = part
  return last.place = part.replace(/^@[1-9]\d{0,14}\.[1-9]\d{0,15}(?==|$)/, '')
}

/** The start that a whole tag tells; 0 for any other text. */
export function startInTag(tag: string): number {
  return placeOf(tag) === '' ? startIn(tag) : 0
}

/** The start at the beginning of a part; 0 if it has none. The rest of the tag is not checked, so this reads a box's part too. */
export function startIn(part: string): number {
  if (part === last.dated) return last.start
  if (!hasTag(part)) return 0
  // `parseInt` would take several times as long.
  let start = 0
  for (let i = 1, digit = 0; i <= 16 && digit >= 0 && digit <= 9; digit = part.charCodeAt(i++) - zero) start = 10 * start + digit
  last.dated = part
  return last.start = start
}

function hasTag(part: string): boolean {
  return part !== '' && part.charCodeAt(0) === atSign
}
