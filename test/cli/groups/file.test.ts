/**
 * Tests the tickets file: as people save it, with their mistakes, and with a secret in it.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { createSecret } from '../../../addons/entries/private.js'
import { scratchFolder } from '../../support/scratch.js'
import { ticketsMax } from '../../../cli/common/limits.js'
import { readTickets, type TicketFile } from '../../../cli/groups/ticket-file.js'

const ticketOf = (n: number): string => `ticket1-${String(n).padStart(42, 'x')}A`
const [one, two] = [ticketOf(1), ticketOf(2)]

function read(content: string | Buffer): TicketFile {
  const path = join(scratchFolder(), 'tickets')
  writeFileSync(path, content)
  return readTickets(path)
}

function refusalOf(content: string): string {
  try {
    return `it has read ${read(content).labels.size} tickets`
  } catch (error) {
    return (error as Error).message
  }
}

test('reads the same tickets and labels however the file was saved', (t) => {
  const text = `# Groups\n${one} # Müller family\n${two}\n`
  const saved = [
    text,
    `\ufeff${text.replaceAll('\n', ' \r\n\r\n')}`,
    text.replaceAll('\n', '\r'),
    Buffer.from(`\ufeff${text}`, 'utf16le'),
    `"${one}"\t# Müller family\n'${two}',`,
    `"${one} # Müller family";;\n;;\n\u200b“${two}”`,
    `${one}\n${one} # Müller family\n${two}\n# ${ticketOf(3)}`
  ]
  for (const content of saved) {
    t.deepEqual(read(content), { labels: new Map([[one, 'Müller family'], [two, '']]), doubt: null })
  }
  t.deepEqual([...read(Buffer.from(text, 'latin1')).labels], [[one, 'M\ufffdller family'], [two, '']], 'only a label suffers')
  t.end()
})

test('names a wrong line by its number, and quotes nothing', (t) => {
  for (const line of [two.slice(0, -1), `${two}A`, `// ${two}`, `-${two}`, `${two} ${one}`, `${two} Club`, two.slice(8)]) {
    const why = refusalOf(`${one}\n\n${line}\n`)
    t.deepEqual([/line 3;/.test(why), why.includes('xxxxxxxx')], [true, false], why)
  }
  t.end()
})

test('refuses a secret wherever it stands, and does not repeat it', async (t) => {
  const secret = await createSecret()
  const link = `https://example.org/#${secret}`
  for (const line of [secret, link, `# ${link}`, `${two} # ${secret}`, secret.slice(0, 30), encodeURIComponent(link)]) {
    const why = refusalOf(`${one}\n${line}\n`)
    t.deepEqual([/secret .* line 2;/.test(why), why.includes(secret.slice(8, 16))], [true, false], why)
  }
  t.equal(read(`${one} # key ${secret.slice(8)}`).labels.get(one), 'key …', 'nor its digits alone')
})

test('warns of a ticket that was appended to a comment, and keeps it out of the label', (t) => {
  const { labels, doubt } = read(`${one} # Family${two}\n`)
  t.deepEqual([...labels], [[one, 'Family…']])
  t.match(doubt ?? '', /comment of line 1,/)
  t.equal(read(`${one} # book-club-of-the-north-side`).labels.get(one), 'book-club-of-the-north-side')
  t.end()
})

test('takes ticketsMax tickets, and refuses one more', (t) => {
  const lines = Array.from({ length: ticketsMax }, (_, i) => ticketOf(i)).join('\n')
  t.equal(read(lines).labels.size, ticketsMax)
  t.match(refusalOf(`${lines}\n${ticketOf(ticketsMax)}`), /more than 100000 tickets/)
  t.end()
})
