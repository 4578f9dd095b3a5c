/**
 * A host process that counts as fast as its journal allows, until it is killed or its input ends.
 * It prints one line for each step:
 *
 *     start N     the process started; N is the count of its earlier runs
 *     try N       the count is about to reach N
 *     sure N      the journal acknowledged the count N
 *     heard A     a change of another host: author, seq, content
 *     event H N P an event that host H emitted at its count N, in its process P
 *     gap H       a gap in the events of H
 *     end A       all values and cells, after all hosts are in sync
 */
import { journalIn } from '../../../../addons/journal/open.js'
import { createNode } from '../../../../addons/entries/node.js'
import { eventually } from '../../../support/deadline.js'

const [host = '', port = '', folder = '', durable = 'batch', run = '', ...others] = process.argv.slice(2)

const node = createNode({
  host,
  journal: journalIn(folder, { durable: durable as 'batch', limits: { journalBytesMin: 20_000, syncMs: 20 } }),
  listen: `tcp://127.0.0.1:${port}`,
  connect: others.map((other) => `tcp://127.0.0.1:${other}`),
  expect: ['a', 'b', 'c'].filter((other) => other !== host),
  limits: { backoffMsMin: 5, backoffMsMax: 50, haveMs: 5, graceMs: 5_000, bufferMax: 100_000 }
})
const { store } = node
store.on('error', () => {})
node.on('error', () => {})
store.on('change', ({ author, seq, name, body }, from) => {
  if (from !== null) say(`heard ${author} ${seq} ${name} ${JSON.stringify(body)}`)
})

const { bus } = node
bus.on('counted', (...args) => say(`event ${args.join(' ')}`))
bus.stream.on('gap', ({ host: of, from, to }) => say(`gap ${of} ${from}-${to}`))

const names = ['x', 'y', 'z']
let counted = names.reduce((sum, name) => sum + share(name), 0)
const input = { hasEnded: false }
process.stdin.on('end', () => {
  input.hasEnded = true
}).resume()
say(`start ${counted}`)

while (!input.hasEnded) {
  const more = 1 + (counted % 7)
  say(`try ${counted + more}`)
  for (let i = 0; i < more; i += 1) store.counter(names[(counted + i) % 3] as string).increment()
  counted += more
  bus.emit('counted', host, counted, run)
  const now = counted
  const kept = store.settled({ disk: true }).then(() => say(`sure ${now}`))
  // The loop waits for some writes. The others are written together in one batch.
  if (counted % 3 === 0) await kept
  await new Promise((resolve) => setTimeout(resolve, counted % 5))
}
await eventually(() => store.coherent)
await store.settled({ peers: 'all', disk: true })
// Once all three hosts have said this, each holds all counts.
store.set('settled').add(host)
await eventually(() => store.set('settled').values().length === 3)
say(`end ${JSON.stringify(names.map((name) => [name, store.counter(name).value, cells(name)]))}`)
await node.close()
process.exit(0)

/** Returns this host's part of a counter, over all its lives. */
function share(name: string): number {
  return cells(name).reduce((sum, [author, plus]) => sum + (author.startsWith(`${host}~`) ? plus : 0), 0)
}

function cells(name: string): [author: string, plus: number][] {
  return store.explain(name).flatMap(({ cells: all }) =>
    all.map(({ author, body }): [string, number] => [author, (body as [number, number])[0]])
  ).sort()
}

function say(line: string): void {
  console.log(line)
}
