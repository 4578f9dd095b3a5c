/**
 * Runs one recipe in a child process, which kills itself at the worst moment.
 */
import { appendFileSync, readFileSync } from 'node:fs'
import { journalIn } from '../../../addons/journal/open.js'
import { createNode } from '../../../addons/entries/node.js'
import { budget, slidingWindow } from '../../../addons/entries/kinds.js'
import { addUp, admit, assign, charge, openDay, report, topUp, work } from '../../../example/recipes.js'

const [recipe = '', folder = '', told = '', at = '0', uri = '', host = 'worker'] = process.argv.slice(2)
const node = createNode({
  host,
  journal: journalIn(`${folder}/data`),
  kinds: [budget, slidingWindow],
  ...(uri === '' ? {} : { connect: uri })
})
const { store } = node
let moments = 0

/** Kills this process when it has come here so often. */
function moment(): void {
  moments += 1
  if (moments === Number(at)) process.kill(process.pid, 'SIGKILL')
}

function tell(line: string): void {
  appendFileSync(told, `${line}\n`)
}

if (recipe === 'charge') {
  if (store.use(budget, 'ann').granted === 0) store.use(budget, 'ann').grant(100)
  while (await charge(store, 'ann', 1)) {
    tell('ok')
    moment()
  }
} else if (recipe === 'admit') {
  if (store.use(budget, 'ann').granted === 0) store.use(budget, 'ann').grant(100)
  const answered = readFileSync(told, 'utf8').split('\n').length - 1
  for (let call = answered; call < 101; call += 1) {
    const status = await admit(store, 'ann', String(call), 1, 1_000)
    moment()
    tell(String(status))
  }
} else if (recipe === 'topUp') {
  const use = store.use.bind(store)
  store.use = (...args: Parameters<typeof use>) => {
    moment()
    return use(...args)
  }
  for (let i = 0; i < 40; i += 1) await topUp(store, 'ann', `payment ${i % 20}`, 10)
  tell(String(use(budget, 'ann').granted))
} else if (recipe === 'work') {
  work(store, node.bus, async (job) => {
    moment()
    await new Promise((resolve) => setTimeout(resolve, 1))
    tell(`done ${String(job)}`)
    moment()
  })
  await new Promise(() => {})
} else if (recipe === 'answer') {
  node.answer(async (job) => {
    moment()
    tell(`done ${String(job)}`)
    moment()
    return null
  })
  await new Promise(() => {})
} else if (recipe === 'assign') {
  const names = Array.from({ length: 20 }, (_, i) => `jobs/${i}`)
  if (store.names('jobs/').length === 0) {
    for (const [i, name] of names.entries()) store.register(name).write(i, { expire: Date.now() + 3_600_000 })
  }
  await store.settled({ disk: true })
  const ask = node.ask.bind(node)
  node.ask = async (...args) => {
    const answer = await ask(...args)
    moment()
    return answer
  }
  await Promise.all(store.names('jobs/').map(({ name }) => assign(node, name, 60_000)))
  tell('assigned')
} else if (recipe === 'report') {
  for (let i = 0; i < 300 && store.counter(`calls/01/c${i}, "Inc."`).value === 0; i += 1)
    store.counter(`calls/01/c${i}, "Inc."`).increment(i + 1)
  await store.settled({ disk: true })
  const calls = setInterval(() => store.counter('calls/02/c1').increment(), 1)
  const file = `${folder}/report.csv`
  // Its parts are written before it is whole.
  const entries = store.entries.bind(store)
  store.entries = async function*(prefix) {
    for await (const entry of entries(prefix)) {
      moment()
      yield entry
    }
  }
  await report(store, 'calls/01/', file)
  clearInterval(calls)
  tell('reported')
} else if (recipe === 'total') {
  const hour = Math.floor(Date.now() / 3_600_000)
  if (store.names('calls/').length === 0) {
    for (let i = 0; i < 40; i += 1) store.counter(`calls/${hour - i}`).increment(i + 1)
  }
  await store.settled({ disk: true })
  const counter = store.counter.bind(store)
  store.counter = ((...args: Parameters<typeof counter>) => {
    moment()
    return counter(...args)
  }) as typeof store.counter
  addUp(store, 'calls')
  await store.settled({ disk: true })
  moment()
  tell(String(counter('calls').value))
} else {
  for (let i = 0; i < 50; i += 1) store.set('customers').add(`c${i}`)
  await store.settled({ disk: true })
  const use = store.use.bind(store)
  store.use = (...args: Parameters<typeof use>) => {
    moment()
    return use(...args)
  }
  openDay(store, new Date().toISOString().slice(0, 10), 10)
  await store.settled({ disk: true })
  tell('opened')
}
await node.close()
