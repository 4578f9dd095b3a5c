/**
 * Runs `pull-gossip host`: a node with its endpoints and its log, until a signal stops it.
 */
import { resolve } from 'node:path'
import { isGossipError } from '../../lib/base/errors.js'
import type { Durable } from '../../lib/protocol/persistence/journal.js'
import type { GossipNode } from '../../addons/node/node.js'
import { Certificates, mistakesIn } from './certificates.js'
import { endpointsOf, type EndpointFlags } from './endpoint-flags.js'
import { exits, Failure, messageOf } from '../common/exit-codes.js'
import { ServedNode } from './endpoints.js'
import { HostLog } from './log.js'
import { nodeOf } from './node.js'
import { KeyFileReloader, readKey } from './key-file.js'
import { SignedPub, type PubFlags } from './signed-pub.js'
import { exitOnSignal, logWarnings, lossOf, startProcess } from './process.js'
import { refuseUnguarded } from './protected-mode.js'
import { startUpkeep } from './upkeep.js'
import { Terminal } from '../common/terminal.js'

/** The parsed flags of `host`, which `commands/host.ts` defines. */
export type HostFlags = EndpointFlags & Pick<PubFlags, 'identityFile' | 'followFile' | 'device'> & {
  expect?: string[]
  expectAll?: boolean
  mesh?: boolean
  advertise?: string[]
  net?: string
  generation?: string
  trustProxy?: string[]
  clientRight?: string[]
  tlsCert?: string
  tlsKey?: string
  tlsCa?: string
  journal?: string
  schema?: string
  durable?: Durable
  image?: boolean
  restored?: boolean
  stamps?: 'near' | 'any'
  expireDefault?: number
  pingMs?: number
  limit?: string[]
  leave?: boolean
  json?: boolean
  quiet?: boolean
}

/** Runs a host until a signal arrives. `notes` are warnings about the flags, for the log. */
export async function runHost(flags: HostFlags, notes: readonly string[] = []): Promise<void> {
  const { json = false, quiet = false, keyFile, generation } = flags
  if ((flags.trustProxy ?? []).length > 0)
    throw new Failure('--trust-proxy is only for a pub of groups (--tickets).', exits.usage)
  const { stopped, lines } = await startProcess(json)
  const endpoints = endpointsOf(flags)
  const file = keyFile === undefined ? undefined : readKey(keyFile)
  const certificates = new Certificates(flags)
  refuseUnguarded(flags, endpoints, certificates)
  const pub = await SignedPub.open(flags)
  const node = nodeOf(flags, file?.key, certificates, pub)
  const failed = failureOf(node)
  const log = new HostLog(node, new Terminal(json, lines), quiet, (identity) => pub?.file.blocked.has(identity) === true)
  for (const why of notes) log.say('warning', { why }, why)
  for (const why of mistakesIn(flags)) log.say('certificate', { why }, why)
  log.noteSockets(endpoints.socket)
  logWarnings(log)
  const host = new ServedNode(node, flags.journal !== undefined, pub)
  log.noteLosses(host.watch.busBuffer.bus.stream)
  const keys = keyFile === undefined || file === undefined ? null : new KeyFileReloader(keyFile, file)
  const endUpkeep = startUpkeep(host.watch, log, { certificates, keys, pub })
  try {
    await Promise.race([host.open(endpoints, log), failed])
    // Logged after the endpoints, so that the first lines have the host's addresses.
    if (flags.journal !== undefined) log.announce('journal', resolve(flags.journal), `its journal is ${resolve(flags.journal)}`)
    if (generation !== undefined) log.say('generation', { generation }, `its generation is ${generation}`)
    if (pub !== null) log.say('identity', { host: node.host }, `it signs as ${node.host}, and follows ${pub.summary}`)
    await Promise.race([stopped, failed])
  } finally {
    exitOnSignal()
    log.end()
    try {
      await host.close(flags.leave).catch((error: unknown) => {
        throw lossOf(error)
      })
    } finally {
      endUpkeep()
      await lines.end()
    }
  }
}

/** Rejects when the host cannot continue: it cannot listen, or another process took its journal. */
function failureOf(node: GossipNode): Promise<never> {
  const failed = new Promise<never>((_, reject) => {
    const fail = (error: unknown): void => reject(new Failure(messageOf(error)))
    node.on('error', fail)
    node.store.on('unwritable', (error) => {
      if (isGossipError(error) && error.code === 'ERR_LOCKED') fail(error)
    })
  })
  // The promise may reject before it is awaited.
  failed.catch(() => {})
  return failed
}
