/**
 * Runs `pull-gossip host --tickets`: a pub of private groups, until a signal stops it.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { isGossipError } from '../../lib/base/errors.js'
import { withLimits } from '../../lib/base/limits.js'
import { Transports } from '../../addons/node/links/transports.js'
import { nodeNetwork } from '../../addons/node/default-transports.js'
import { ws, type WebSocketOptions } from '../../addons/transports/ws.js'
import { withoutDatabases } from '../common/database-url.js'
import { Failure, messageOf } from '../common/exit-codes.js'
import { followFileMs } from '../common/limits.js'
import { Terminal } from '../common/terminal.js'
import { Certificates, mistakesIn, type Expiry } from '../host/certificates.js'
import { endpointsOf } from '../host/endpoint-flags.js'
import { exitOnSignal, logWarnings, lossOf, startProcess } from '../host/process.js'
import type { HostFlags } from '../host/run.js'
import { Servers } from '../host/servers.js'
import { startBasicUpkeep, warnerOf } from '../host/upkeep.js'
import { whenDatabaseAnswers } from './database-wait.js'
import { settingsOf } from './flags.js'
import { PubGroups } from './pub-groups.js'
import { InboundConnections } from './inbound.js'
import { PubLog } from './log.js'
import type { TrustedProxies } from './trusted-proxies.js'
import { routesOf } from './routes.js'
import { PubDatabase, storageAt } from './storage.js'
import { Tickets } from './tickets.js'

/** Runs a pub until a signal arrives. `notes` are warnings about the flags, for the log. */
export async function runTicketPub(flags: HostFlags, notes: readonly string[]): Promise<void> {
  const { host, json = false, quiet = false } = flags
  const { stopped, lines } = await startProcess(json)
  const settings = settingsOf(flags)
  const endpoints = endpointsOf(flags)
  const admitted = admittedBehind(settings.proxies)
  const certificates = new Certificates(flags, admitted)
  const transports = new Transports(nodeNetwork, { ws: ws(admitted), ...certificates.transports }, host, undefined)
  const uris = transports.readAll(settings.listen, 'listen')
  const tickets = await Tickets.open(settings.path)
  const log = new PubLog(new Terminal(json, lines), tickets, quiet)
  for (const why of [...notes, ...settings.notes]) log.say('warning', { why }, why)
  for (const why of mistakesIn(flags)) log.say('certificate', { why }, why)
  log.noteSockets(endpoints.socket)
  logWarnings(log)
  const storage = storageAt(settings.journal, { schema: flags.schema, durable: flags.durable, limits: settings.store })
  const groups = await whenDatabaseAnswers(() => PubGroups.open(flags, settings, storage, tickets, log), log, stopped)
  if (groups === null) return lines.end()
  const failed = failureOf(groups, log)
  const inbound = new InboundConnections(groups, withLimits(settings.store), settings.proxies, log)
  const servers = new Servers()
  let expiry: Expiry | null = null
  const endUpkeep = startBasicUpkeep(log, certificates, (next) => void (expiry = next))
  try {
    const routes = routesOf(groups, inbound, () => expiry)
    await inbound.listen(transports, uris)
    await servers.open(endpoints, log, { socket: routes, http: routes })
    const place = withoutDatabases(storage.place)
    log.announce('journal', place, `its journal is ${place}`)
    if (storage instanceof PubDatabase) storage.describeIn(log)
    log.noteStrays(groups.strays)
    log.noteHolds(groups.rules.ledger.current().filter(({ isHeld }) => isHeld).length)
    log.noteTickets(null, await groups.countServed())
    await Promise.race([stopped, failed, followTickets(groups, log)])
  } finally {
    exitOnSignal()
    log.end(host)
    inbound.close()
    try {
      await servers.close(() => groups.pub.close()).catch((error: unknown) => {
        throw lossOf(error)
      })
    } finally {
      endUpkeep()
      await lines.end()
    }
  }
}

/** A connection gets nothing without a ticket. So a page of any origin is no worse than a program. */
function admittedBehind(proxies: TrustedProxies | null): WebSocketOptions {
  const admitted = { origins: '*', clients: false }
  if (proxies === null) return admitted
  return { ...admitted, isProxy: (address) => proxies.has(address) }
}

/** Logs the errors of the rooms. Rejects when another process has taken the journal. */
function failureOf({ rooms }: PubGroups, log: PubLog): Promise<never> {
  const failed = new Promise<never>((_, reject) => {
    rooms.on('error', (error, name) => {
      if (isGossipError(error) && error.code === 'ERR_LOCKED') reject(new Failure(error.message))
      else log.noteError(error, name)
    })
  })
  // That alarm advises to renew a network. A group's owner renews it instead, when its room is full.
  rooms.on('filling', () => {})
  // The promise may reject before it is awaited.
  failed.catch(() => {})
  return failed
}

/** Applies each change of the tickets file, until the rooms are closed. */
async function followTickets(groups: PubGroups, log: PubLog): Promise<void> {
  const warn = warnerOf(log, groups.tickets)
  while (!groups.rooms.isClosed) {
    try {
      const change = await groups.tickets.renew()
      if (change !== null) {
        groups.review(change)
        log.noteTickets(change, await groups.countServed())
      }
    } catch (error) {
      log.noteWrongTickets(messageOf(error))
    }
    warn()
    await wait(followFileMs, undefined, { ref: false })
  }
}
