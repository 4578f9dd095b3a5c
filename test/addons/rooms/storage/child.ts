/**
 * A host process with rooms in a folder. Its first argument says what it does:
 *
 *     churn   writes to rooms that do not all fit in memory, and renames and drops others, without end
 *     hold    writes to many rooms that are all open at once, and closes
 */
import { writeSync } from 'node:fs'
import { createRooms } from '../../../../addons/entries/rooms.js'

const [task, journal = '', count = '0'] = process.argv.slice(2)
const rooms = await createRooms({ host: 'ann', journal, limits: task === 'churn' ? { openMax: 2 } : {} })
rooms.on('error', (error) => say(`error ${String(error)}`))

function say(line: string): void {
  writeSync(1, `${line}\n`)
}

async function add(name: string): Promise<number> {
  const store = await rooms.open(name)
  const { value } = store.counter('n').increment()
  await store.close()
  return value
}

async function repeat(work: (round: number) => Promise<unknown>): Promise<never> {
  for (let round = 0;; round += 1) await work(round)
}

if (task === 'churn') {
  await Promise.all([
    repeat(async (round) => say(`sure r${round % 5} ${await add(`r${round % 5}`)}`)),
    repeat(async () => {
      await add('brief')
      await rooms.drop('brief')
    }),
    repeat(async (round) => {
      const from = rooms.names().find((name) => name.startsWith('moving')) ?? 'moving'
      say(`sure moving ${await add(from)}`)
      await rooms.rename(from, `moving ${process.pid} ${round}`)
    })
  ])
} else {
  const stores = await Promise.all(Array.from({ length: Number(count) }, (_, n) => rooms.open(`r${n}`)))
  for (const store of stores) store.counter('n').increment()
  await Promise.all(stores.map((store) => store.settled({ disk: true })))
  say(`loaded ${rooms.statistics().loaded}`)
  await rooms.close()
}
