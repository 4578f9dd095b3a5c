/**
 * Writes to three rooms while their disk fills up twice, and then kills its own process. Prints the
 * room and the name of each confirmed write.
 */
import { rmSync, writeFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '../../../support/deadline.js'
import { roomNames, roomsOn } from './rooms.js'

const [disk = '', storage = '', durable] = process.argv.slice(2)
const { rooms } = await roomsOn(disk, storage, durable === 'sync' ? 'sync' : 'batch')
const stores = await Promise.all(roomNames.map((name) => rooms.open(name)))
let count = 0

/** Writes to the first `roomCount` rooms at once. Resolves with whether all have confirmed. */
async function write(chars: number, roomCount = stores.length): Promise<boolean> {
  const name = `order/${count += 1}`
  const results = await Promise.allSettled(
    stores.slice(0, roomCount).map(async (store, i) => {
      store.register(name).write('x'.repeat(chars))
      await store.settled({ disk: true })
      writeSync(1, `${roomNames[i]} ${name}\n`)
    })
  )
  return results.every(({ status }) => status === 'fulfilled')
}

await write(1_000)
// At first only one room sees the failure, but the others may share its log.
for (const roomCount of [1, stores.length]) {
  try {
    writeFileSync(join(disk, 'filler'), Buffer.alloc(9_000_000))
  } catch {
    // The disk is full now.
  }
  await eventually(async () => !await write(9_000, roomCount))
  rmSync(join(disk, 'filler'))
  for (let i = 0; i < 50; i += 1) await eventually(() => write(1_000))
}
process.kill(process.pid, 'SIGKILL')
