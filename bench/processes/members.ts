/**
 * Runs many members of the row `members`. Each has its own rooms, socket and address, and keeps one group open.
 */
import { setTimeout } from 'node:timers/promises'
import { WebSocket } from 'ws'
import { realTime } from '../../lib/base/time.js'
import { unreached } from '../../lib/transport/connection.js'
import { opened } from '../../addons/transports/websocket.js'
import { ws } from '../../addons/transports/ws.js'
import { journalsInMemory } from '../../test/promises/world/journals.js'
import { built } from '../built.js'
import { serve } from '../deeds.js'

const { createRooms } = await built<typeof import('../../addons/entries/rooms.js')>('rooms')
const { openGroup } = await built<typeof import('../../addons/entries/private.js')>('private')

const members: Awaited<ReturnType<typeof startMember>>[] = []

async function startMember(number: number, secret: string, address: string) {
  const group = await openGroup(secret)
  const rooms = await createRooms({ host: `m${number}`, journal: journalsInMemory(realTime), options: () => ({ group }) })
  const counter = (await rooms.open(group.room)).counter('n')
  // On Linux, all of 127.0.0.0/8 is the loopback.
  const localAddress = `127.1.${number >> 8}.${number & 255}`
  const connect = (uri: string, signal: AbortSignal) => opened(new WebSocket(uri, { localAddress }), signal, unreached)
  const connection = rooms.connect(address, { transports: { ws: { ...ws(), connect } } })
  await connection.ready({ timeoutMs: 600_000 })
  return { number, counter }
}

const deeds = {
  /** Starts a member for each secret, and resolves when all are in sync. */
  async join(firstNumber: number, secrets: string[], address: string): Promise<void> {
    members.push(...await Promise.all(secrets.map((secret, i) => startMember(firstNumber + i, secret, address))))
  },

  /** One member of each group writes. */
  write(groupSize: number): void {
    for (const { number, counter } of members) if (number % groupSize === 0) counter.increment()
  },

  async untilAllRead(value: number): Promise<void> {
    for (const { counter } of members) while (counter.value !== value) await setTimeout(100)
  }
}

export type Deeds = typeof deeds

serve(deeds)
