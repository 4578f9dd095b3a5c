/**
 * Writes counters and sessions that are kept on a disk: in a node with a journal, or in Redis.
 */
import type * as Journals from '../../addons/entries/journal.js'
import type * as Nodes from '../../addons/entries/node.js'
import { setTimeout } from 'node:timers/promises'
import { built } from '../built.js'
import { cartOf, type Session } from '../cart.js'
import { cpuMs, serve } from '../deeds.js'
import { untilImaged } from '../images.js'

const [system = '', host = ''] = process.argv.slice(2)

/** So many sessions are written before the writer waits, as by so many requests at a time. */
const sessionsAtOnce = 50
const countersAtOnce = 5_000
const dayMs = 86_400_000

/** What is measured of both systems. A write resolves when the journal and every peer have it. */
type Subject = {
  /** The address at which a peer connects. */
  address: string
  count(names: string[]): Promise<unknown>
  write(sessions: [name: string, session: Session][]): Promise<unknown>
  /** The number of names. */
  size(): Promise<number>
  /** Leaves all on the disk, for the next start. */
  save(): Promise<unknown>
}

const { createNode } = await built<typeof Nodes>('node')
const { openJournal } = await built<typeof Journals>('journal')

/** `peer` is the address of another host, or ''. */
async function ours(folder: string, peer: string): Promise<Subject> {
  const journal = await openJournal(folder)
  const node = createNode({ host, journal, listen: 'tcp://127.0.0.1:0', connect: peer === '' ? [] : peer })
  let address = ''
  node.on('listening', (uri) => (address = uri))
  await node.ready()
  const { store } = node
  const settled = (): Promise<unknown> => store.settled({ disk: true, peers: peer === '' ? undefined : 1 })
  return {
    address,
    count: (names) => {
      for (const name of names) store.counter(name).increment()
      return settled()
    },
    write: (sessions) => {
      for (const [name, session] of sessions) store.register(name).write(session, { expire: Date.now() + dayMs })
      return settled()
    },
    size: () => Promise.resolve(store.statistics().cells),
    save: () => node.close()
  }
}

/** `peer` is the address of a replica, or ''. */
async function redis(address: string, peer: string): Promise<Subject> {
  const client = (await import('redis')).createClient({ url: address })
  await client.on('error', () => {}).connect()
  const send = (...words: string[]): Promise<unknown> => client.sendCommand(words)
  const isReady = async (): Promise<boolean> => {
    const info = String(await send('INFO', 'persistence', 'replication'))
    return /^loading:0/m.test(info) && (peer === '' || info.includes('state=online'))
  }
  while (!await isReady()) await setTimeout(10)
  return {
    address,
    count: (names) => send('MSET', ...names.flatMap((name) => [name, '1'])),
    write: (sessions) => Promise.all([
      ...sessions.map(([name, session]) => send('SET', name, JSON.stringify(session), 'PX', String(dayMs))),
      ...peer === '' ? [] : [send('WAIT', '1', '0')]
    ]),
    size: async () => Number(await send('DBSIZE')),
    save: () => send('SAVE')
  }
}

let subject: Subject
/** The number in the last name. After a restart it continues above the stored names. */
let written = 0

const namesOf = (prefix: string, count: number): string[] => Array.from({ length: count }, () => prefix + String(written += 1))

const deeds = {
  cpuMs,
  /** Loads a folder, or waits until Redis at that address has loaded its own. Returns the address. */
  async open(place: string, peer: string): Promise<string> {
    subject = await (system === 'ours' ? ours : redis)(place, peer)
    written = await subject.size()
    return subject.address
  },
  async counters(count: number): Promise<void> {
    for (let done = 0; done < count; done += countersAtOnce)
      await subject.count(namesOf('votes/', Math.min(countersAtOnce, count - done)))
  },
  async sessions(count: number, bytes: number): Promise<void> {
    const cart = cartOf(bytes)
    for (let done = 0; done < count; done += sessionsAtOnce) {
      await subject.write(
        namesOf('_server/session/', Math.min(sessionsAtOnce, count - done)).map((name, user) => [name, { user, cart }])
      )
    }
  },
  /** Waits until our folder has an image. */
  imaged: untilImaged,
  size: () => subject.size(),
  save: async () => void await subject.save()
}

export type Deeds = typeof deeds

serve(deeds)
