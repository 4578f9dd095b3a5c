/**
 * Parses server-sent events, for commands and for the page.
 */

export type SentEvent = { event: string | undefined; data: string | undefined; id: string | undefined }

/** Returns a function that takes the next text, and returns the events that it completes. */
export function eventParser(): (text: string) => SentEvent[] {
  let rest = ''
  return (text) => {
    const blocks = (rest + text).split('\n\n')
    rest = blocks.pop() ?? ''
    return blocks.map(eventOf)
  }
}

/** Only a line feed ends a line: JSON may contain U+2028, at which `.` and `^` of a pattern stop. */
function eventOf(block: string): SentEvent {
  const lines = block.split('\n')
  const field = (start: string): string | undefined => lines.find((line) => line.startsWith(start))?.slice(start.length)
  return { event: field('event: '), data: field('data: '), id: field('id: ') }
}
