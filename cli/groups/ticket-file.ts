/**
 * Reads the tickets of a pub's groups: one a line, with an optional label after `#`.
 *
 * One wrong line refuses the whole file. No message and no label repeats a ticket or a secret.
 */
import { ticketIn } from '../../addons/private/pasted-secrets.js'
import { exits, Failure, messageOf } from '../common/exit-codes.js'
import { ticketsMax } from '../common/limits.js'
import { namedLines, nameIn } from '../host/follow-file.js'
import { invisibleIn, linesOf } from '../host/key-file.js'

/** Several times the size of `ticketsMax` lines with comments. */
const fileBytesMax = 32 << 20

/** `labels` has each ticket's comment, or ''. `doubt` is a warning for the log, or null. */
export type TicketFile = { labels: Map<string, string>; doubt: string | null }

/** @throws Failure that names the wrong line. */
export function readTickets(path: string): TicketFile {
  const wrong = (why: string, advice = 'Each line is one ticket, which begins with ticket1-. # begins a comment.'): Failure =>
    new Failure(`the tickets file ${path} ${why}; nothing was changed. ${advice}`, exits.usage, 'ERR_OPTION')
  const lines = linesOf(path, 'tickets', fileBytesMax, wrong).map(({ line, number }) => ({ line: unquoted(line), number }))
  // A link has its secret after the #.
  const secrets = lines.filter(({ line }) => /secret\d+(-|%2d)/i.test(line)).map(({ number }) => number)
  if (secrets.length > 0) {
    throw wrong(
      `has a group's secret or invitation link in ${namedLines(secrets)}`,
      "A secret lets its holder read the group. Remove it, and ask a member for the group's ticket."
    )
  }
  const labels = new Map<string, string>()
  for (const { line, number } of lines) {
    const entry = unquoted(line.replace(/#.*/s, ''))
    if (entry === '') continue
    // Other text, such as `//` or `-`, may be meant to switch the ticket off.
    if (!/^ticket\d+-[\w-]*$/i.test(entry)) throw wrong(invisibleIn(entry, number) ?? `has no single ticket in line ${number}`)
    try {
      const ticket = ticketIn(entry)
      labels.set(ticket, labels.get(ticket) || labelIn(line))
    } catch (error) {
      throw wrong(
        `has a wrong ticket in line ${number}`,
        messageOf(error).replace(/^ERR_OPTION: (.)/, (_, first: string) => first.toUpperCase()).replace(
          '; nothing was changed',
          ''
        )
      )
    }
  }
  if (labels.size > ticketsMax) throw wrong(`has more than ${ticketsMax} tickets`, 'Give further groups another pub.')
  const hiding = lines.filter(({ line }) => hidesTicket(line, labels)).map(({ number }) => number)
  const doubt = `the tickets file ${path} has a ticket inside the comment of ${namedLines(hiding)}, where it has no effect. ` +
    'If it is meant as an entry, put it on a line of its own'
  return { labels, doubt: hiding.length === 0 ? null : doubt }
}

/** Returns a line's comment without tickets, and without words that may be the digits of a ticket or a secret. */
function labelIn(line: string): string {
  return nameIn(line.replace(/ticket\d+-[\w-]*/gi, '…').replace(/[\w%-]{40,}/g, '…'))
}

/** Removes what editors, chats and spreadsheets add: quotes, a last separator, and invisible characters. */
function unquoted(text: string): string {
  const bare = text.replace(/[\u200b\u200e\u200f\u2060\ufeff]/g, '').replace(/(?<![\s,;])[\s,;]+$|^[\s,;]+$/, '').trim()
  return /^["'`‘“„](.*)["'`’”“]$/s.exec(bare)?.[1]?.trim() ?? bare
}

/**
 * Whether a comment has a ticket after other text, which no line of its own repeats. `>>` puts it
 * there if the last line has no line end. A ticket right after the # was switched off on purpose.
 */
function hidesTicket(line: string, listed: ReadonlyMap<string, unknown>): boolean {
  const [, comment = ''] = /#(.*)/s.exec(line.replace(/^#[#\s"']*ticket1-/, '#')) ?? []
  return (comment.match(/ticket1-[\w-]{43}/g) ?? []).some((ticket) => !listed.has(ticket))
}
