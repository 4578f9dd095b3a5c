// An issue tracker for a team, without a server.   node app.ts NAME   keeps your key and your data in the folder data/NAME.
import { createInterface } from 'node:readline'
import { createStore } from 'pull-gossip'
import { openJournal } from 'pull-gossip/journal'
import { signedRecords, timeOf, withEditors } from 'pull-gossip/records'
import { identityOf, signed } from 'pull-gossip/signed'
import { z } from 'zod'
import { keysIn, readMembers } from './members.ts'
import { dial, listen } from './network.ts'

// The assignee may close and reopen an issue, and every member may label it. All else is up to its author.
const Fields = z.object({ title: z.string().min(1), assignee: z.string(), open: z.boolean(), labels: z.array(z.string()) })
const Issue = withEditors(Fields, { open: 'assignee', labels: '*' })
const Comment = z.object({ issue: z.string(), text: z.string().min(1) })

/** Prints one line. Other people's text must not move the cursor, or begin a line of its own. */
const say = (text: string): void => console.log(text.replace(/[\s\p{Cc}\p{Bidi_Control}]+/gu, ' '))

function fail(message: string): never {
  throw new Error(message)
}

const name = process.argv[2] ?? fail('Say who you are, as in: node app.ts ann')
const [keys, members] = [keysIn(`data/${name}`), readMembers('members.txt')]
const me = members.find(({ identity }) => identity === identityOf(keys.publicKey))
if (me === undefined) {
  console.error('You are no member yet. Every member must add this line to members.txt:')
  console.log(name, identityOf(keys.publicKey))
  process.exit()
}

// All members sync the same people, so all see the same issues, whoever passes them on.
const follow = members.map(({ identity }) => identity)
const store = createStore({
  net: 'tracker',
  signed: await signed({ keys, follow }),
  journal: await openJournal(`data/${name}/journal`)
})
const [issues, comments] = [signedRecords(store, 'issue/', Issue), signedRecords(store, 'comment/', Comment)]
const server = me.address && listen(store, keys, me.address, follow)
for (const { identity, address } of members) if (address && identity !== me.identity) dial(store, keys, address, identity)

type Row = typeof issues.value[number]
const nameOf = (identity: string): string => members.find((member) => member.identity === identity)?.name ?? 'nobody'
const numberOf = (id: string): string => id.slice(22, 30) // These digits are random.

function show({ id, title, assignee, open, labels, $by, $editedBy }: Row): void {
  const state = open ? 'open' : `closed by ${nameOf($editedBy.open ?? $by)}`
  say(`${numberOf(id)} ${state}, from ${nameOf($by)} for ${nameOf(assignee)}: ${title} [${labels.join(' ')}]`)
}

function idOf(number: string): string {
  const [issue, ...others] = issues.value.filter(({ id }) => numberOf(id) === number)
  return issue && others.length === 0 ? issue.id : fail(`"${number}" is not the number of one issue. Type: list`)
}

function showComments(id: string): void {
  for (const comment of comments.where('issue', id).value)
    say(`${new Date(timeOf(comment.id)).toLocaleString()} ${nameOf(comment.$by)}: ${comment.text}`)
}

const memberNamed = (text: string) => members.find((member) => member.name === text) ?? fail(`No member is named "${text}".`)
const help = 'Type: new TITLE, list, assign NUMBER NAME, close NUMBER, reopen NUMBER, label NUMBER WORDS, ' +
  'comment NUMBER TEXT, read NUMBER, sync or quit'
const commands = new Map<string, (first: string, rest: string[]) => unknown>([
  ['new', (first, rest) => issues.insert({ title: [first, ...rest].join(' '), assignee: '', open: true, labels: [] })],
  ['list', () => issues.where('open', true).value.forEach(show)],
  ['assign', (number, [to = '']) => issues.update(idOf(number), { assignee: memberNamed(to).identity })],
  ['close', (number) => issues.update(idOf(number), { open: false })],
  ['reopen', (number) => issues.update(idOf(number), { open: true })],
  ['label', (number, labels) => issues.update(idOf(number), { labels })],
  ['comment', (number, words) => comments.insert({ issue: idOf(number), text: words.join(' ') })],
  ['read', (number) => showComments(idOf(number))],
  ['sync', async () => {
    await Promise.all([store.ready({ timeoutMs: 10_000 }), store.settled({ peers: 1, timeoutMs: 10_000 })])
    say('In sync with another member.')
  }]
])

// This shows each issue at the start, and again whenever anybody changes it.
void (async () => {
  for await (const { row } of issues.changes()) if (row) show(row)
})()

say(help)
for await (const line of createInterface(process.stdin)) {
  const [command = '', first = '', ...rest] = line.trim().split(/\s+/)
  if (command === 'quit') break
  try {
    await (commands.get(command) ?? fail(help))(first, rest)
    await store.settled({ disk: true })
  } catch (error) {
    say((error as Error).message)
  }
}
process.stdin.destroy()
server?.close()
await store.close()
