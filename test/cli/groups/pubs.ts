/**
 * Runs the built program as a pub of groups, and connects real members to it.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tape'
import { PubRequests } from '../../../addons/admission/requests.js'
import { createSecret, openGroup, type Group } from '../../../addons/entries/private.js'
import { scratchFolder } from '../../support/scratch.js'
import { createRooms, type ConnectOptions, type RoomsAddress } from '../../../addons/entries/rooms.js'
import { hosted } from '../../support/built.js'
import { portOf } from '../../support/requests.js'

export async function newGroup(): Promise<{ secret: string; group: Group }> {
  const secret = await createSecret()
  return { secret, group: await openGroup(secret) }
}

/** Writes a tickets file, and returns its path and that of a journal. */
export function filesOf(text: string): { file: string; journal: string } {
  const folder = scratchFolder()
  writeFileSync(join(folder, 'tickets'), text)
  return { file: join(folder, 'tickets'), journal: join(folder, 'journal') }
}

export async function pubOf(t: Test, { file, journal }: ReturnType<typeof filesOf>, ...flags: string[]) {
  const listen = ['--listen', 'tcp://127.0.0.1:0,ws://127.0.0.1:0', '--http', '0']
  const pub = await hosted(t, 'pub', '--tickets', file, '--journal', journal, ...listen, ...flags)
  await pub.says(/it serves /)
  const [tcp = '', ws = '', url = ''] = [/tcp:\S+/, /ws:\S+/, /http:\S+/].map((pattern) => pattern.exec(pub.out)?.[0])
  return { pub, tcp, ws, port: portOf(t, url, flags) }
}

/** Starts a member that has the group's room open, and keeps dialling. */
export async function memberOf(
  t: Test,
  host: string,
  group: Group,
  address: RoomsAddress,
  transports: ConnectOptions['transports'] = {}
) {
  t.teardown(() => rooms.close())
  const rooms = await createRooms({ host, journal: scratchFolder(), options: () => ({ group }), limits: { backoffMsMax: 300 } })
  rooms.on('forbidden', () => {}).on('stalled', () => {})
  const store = await rooms.open(group.room)
  const connection = rooms.connect(address, { transports })
  connection.status.subscribe(() => {})
  return { rooms, store, connection }
}

/** Dials a pub, and resolves with the requests of the first stream. */
export async function requestsTo(t: Test, address: string, token?: string): Promise<PubRequests> {
  const rooms = await createRooms({ host: 'owner', journal: scratchFolder() })
  t.teardown(() => rooms.close())
  const connection = rooms.connect(address)
  connection.status.subscribe(() => {})
  return new Promise((resolve) => connection.onStream((stream) => resolve(new PubRequests(stream, token))))
}
