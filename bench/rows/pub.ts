/**
 * Measures a pub of private groups beside Hocuspocus with SQLite. Each user has a WebSocket, and
 * keeps one room open. Only the server's process is measured.
 */
import { setTimeout } from 'node:timers/promises'
import type { Bench } from '../bench.js'
import { atMost, plain, ratio, type Outcome } from '../figures.js'
import { inFolder } from '../folder.js'
import type { Host } from '../host.js'
import type { Deeds, PubSystem } from '../processes/pub.js'

const storing = 'Hocuspocus storing each message'

const usersInRoom = 4

/** In a chat, each room has one message in this time. */
const roundMs = 10_000

/** Hocuspocus stores a message within this time, and our pub syncs it. */
const storeMs = 2_200

/** A pub that syncs no file for this long has synced all. */
const syncGapMs = 300

/** After its last change, each session of ours pings for 25 s, to check its room. Then only its stream pings. */
const quietMs = 35_000

const parts = {
  message: 'a message, ms of CPU',
  burst: 'a message in all rooms at once, ms of CPU',
  saturated: 'a message at saturation, ms of CPU',
  idle: 'an idle second, ms of CPU',
  user: 'a user, kB',
  room: 'a loaded room, kB',
  used: 'a room with four messages, kB',
  resident: 'resident memory, MB',
  fsyncs: 'fsyncs for a lone message'
}

const aims = [
  ['CPU for a message', parts.message, atMost(0.9)],
  ['the same, all rooms at once', parts.burst, atMost(1)],
  ['the same, at saturation', parts.saturated, null],
  ['idle CPU', parts.idle, atMost(0.7)],
  ['memory for a user', parts.user, atMost(1.5)],
  ['memory for a loaded room', parts.room, atMost(2.5)],
  ['the same, with four messages', parts.used, atMost(2.5)],
  ['resident memory', parts.resident, null]
] as const

type Size = {
  users: number
  /** The measured messages of each room: in a chat, and at saturation. */
  rounds: number
  denseCount: number
  /** An idle session of ours pings once a minute, so a shorter time is not typical. */
  idleMs: number
}

const wholeSize: Size = { users: 600, rounds: 3, denseCount: 10, idleMs: 60_000 }
const quickSize: Size = { users: 60, rounds: 1, denseCount: 10, idleMs: 18_000 }

/** One system's server, and the process of its users. */
type Site = Size & { server: Host<Deeds>; crowd: Host<Deeds>; folder: string; rooms: number }
type Measured = Record<string, number>

export async function pub(bench: Bench): Promise<Outcome> {
  const hasRival = bench.canRun('Hocuspocus', '@hocuspocus/extension-sqlite')
  const systems: PubSystem[] = hasRival ? ['ours', 'Hocuspocus', storing] : ['ours']
  bench.remarks.push('ours stores each message before it forwards it, and Hocuspocus by default 2 to 10 s later')
  const size = bench.quick ? quickSize : wholeSize
  const users = `${size.users.toLocaleString('en')} users`
  const { figures, notes } = await bench.interleaved(
    [users],
    '',
    () => inFolder((folder) => measure(bench, systems, size, folder))
  )
  const of = (system: PubSystem, part: string) => figures.get(`${users}: ${system}, ${part}`)
  const verdicts = [
    ...aims.flatMap(([what, part, aim]) => ratio(`${what}: ours / Hocuspocus`, of('ours', part), of('Hocuspocus', part), aim)),
    ...ratio(`CPU at saturation: ours / ${storing}`, of('ours', parts.saturated), of(storing, parts.saturated)),
    ...plain(parts.fsyncs, of('ours', parts.fsyncs), atMost(1))
  ]
  return { row: 'pub', title: 'a pub serves groups of four', figures: [...figures.values()], notes, verdicts }
}

async function measure(bench: Bench, systems: PubSystem[], size: Size, folder: string): Promise<Measured> {
  const sites = await Promise.all(systems.map(async (system): Promise<Site> => {
    const start = async () => Object.assign(await bench.fork<Deeds>('pub', system), { deadlineMs: 300_000 })
    return { ...size, server: await start(), crowd: await start(), folder, rooms: size.users / usersInRoom }
  }))
  const measured: Measured = {}
  try {
    for (const step of [connect, burst, chat, saturate, idle]) {
      await Promise.all(sites.map(async (site) => {
        for (const [part, value] of Object.entries(await step(site))) measured[`${site.server.name}, ${part}`] = value
      }))
    }
    return measured
  } finally {
    await Promise.all(sites.flatMap(({ server, crowd }) => [server.end(), crowd.end()]))
  }
}

/** Measures memory, and warms the server up. A room's first user loads it, and the others add only themselves. */
async function connect({ server, crowd, folder, rooms }: Site): Promise<Measured> {
  const port = await server.do('listen', folder, await crowd.do('createRooms', rooms))
  const kbForRoom = async (work: () => Promise<void>): Promise<number> => {
    const before = await server.do('memory')
    await work()
    return ((await server.do('memory')).heap - before.heap) / rooms / 1e3
  }
  const addUsers = () => crowd.do('addUsers', port)
  const firstKb = await kbForRoom(addUsers)
  const userKb = await kbForRoom(() => repeat(usersInRoom - 1, addUsers)) / (usersInRoom - 1)
  const messagesKb = await kbForRoom(() => stored(crowd.do('saturate', usersInRoom)))
  return { [parts.user]: userKb, [parts.room]: firstKb - userKb, [parts.used]: firstKb - userKb + messagesKb }
}

async function burst(site: Site): Promise<Measured> {
  const { crowd, rounds } = site
  const { cpuMs } = await costOfMessage(site, rounds, () => repeat(rounds, () => stored(crowd.do('talk', 0))))
  return { [parts.burst]: cpuMs }
}

async function chat(site: Site): Promise<Measured> {
  const { server, crowd, rounds } = site
  const { cpuMs, fsyncs } = await costOfMessage(site, rounds, () => stored(repeat(rounds, () => crowd.do('talk', roundMs))))
  return { [parts.message]: cpuMs, ...server.name === 'ours' ? { [parts.fsyncs]: fsyncs } : {} }
}

async function saturate(site: Site): Promise<Measured> {
  const { server, crowd, denseCount } = site
  const { cpuMs } = await costOfMessage(site, denseCount, async () => {
    await stored(crowd.do('saturate', denseCount))
    await untilSynced(server)
  })
  return { [parts.saturated]: cpuMs }
}

async function idle({ server, idleMs }: Site): Promise<Measured> {
  await setTimeout(quietMs)
  const before = await server.do('usage')
  await setTimeout(idleMs)
  const [after, { resident }] = [await server.do('usage'), await server.do('memory')]
  return { [parts.idle]: 1_000 * (after.cpuMs - before.cpuMs) / (after.at - before.at), [parts.resident]: resident / 1e6 }
}

/** A saturated pub syncs its files for some seconds after the last message. That work is not idle. */
async function untilSynced(server: Host<Deeds>): Promise<void> {
  const before = await server.do('usage')
  await setTimeout(syncGapMs)
  const after = await server.do('usage')
  if (after.fsyncs > before.fsyncs) await untilSynced(server)
}

/** Divides all that the server does during `talk` by the messages. That includes its heartbeats. */
async function costOfMessage({ server, rooms }: Site, messagesInRoom: number, talk: () => Promise<void>) {
  const before = await server.do('usage')
  await talk()
  const [after, count] = [await server.do('usage'), messagesInRoom * rooms]
  return { cpuMs: (after.cpuMs - before.cpuMs) / count, fsyncs: (after.fsyncs - before.fsyncs) / count }
}

function stored(talk: Promise<void>): Promise<void> {
  return talk.then(() => setTimeout(storeMs))
}

async function repeat(times: number, work: () => Promise<void>): Promise<void> {
  for (let i = 0; i < times; i += 1) await work()
}
