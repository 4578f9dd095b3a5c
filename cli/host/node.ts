/**
 * Creates the node of a host from the flags of `pull-gossip host`.
 */
import { checkExpected } from '../../lib/host/core/options.js'
import { journalIn } from '../../addons/journal/open.js'
import { createNode } from '../../addons/node/create.js'
import type { GossipNode } from '../../addons/node/node.js'
import type { Certificates } from './certificates.js'
import { authorizeOf } from './client-rights.js'
import { exits, Failure } from '../common/exit-codes.js'
import { limitsOf } from '../common/flags.js'
import type { HostFlags } from './run.js'
import type { SignedPub } from './signed-pub.js'
import type { KeyFile } from './key-file.js'
import { addedKinds, addedSignedKinds } from '../http/routes/added-kinds.js'

export function nodeOf(
  flags: HostFlags,
  key: KeyFile['key'] | undefined,
  certificates: Certificates,
  pub: SignedPub | null
): GossipNode {
  const { host, listen = [], connect = [], expect = [], net, pingMs, expireDefault, limit, journal: folder, durable } = flags
  const { expectAll = false, advertise, restored = false } = flags
  if (folder === undefined && durable !== undefined) throw new Failure('--durable means nothing without --journal.', exits.usage)
  if (folder === undefined && restored) throw new Failure('--restored means nothing without --journal.', exits.usage)
  const limits = limitsOf(limit)
  const authorize = authorizeOf(flags) ?? openAccessOf(flags)
  const journal = folder === undefined ? undefined : journalIn(folder, { durable, image: flags.image, limits })
  try {
    checkExpected(expect, host)
    const common = {
      listen,
      connect: connect.map((one) => one.split('|').map((address) => address.trim())),
      net,
      generation: flags.generation,
      ...key !== undefined && { key },
      ...authorize !== undefined && { authorize },
      expect: expectAll ? 'all' as const : expect,
      mesh: meshOf(flags, pub),
      advertise,
      pingMs,
      stamps: flags.stamps,
      expireDefault,
      limits,
      journal,
      restored,
      transports: certificates.transports
    }
    const node = pub === null
      ? createNode({ ...common, host, kinds: addedKinds })
      : createNode({ ...common, net: net as string, signed: pub.signed, kinds: addedSignedKinds })
    if (expectAll) {
      for (const other of expect) node.store.expect(other)
    }
    return node
  } catch (error) {
    journal?.close(() => {})
    throw error
  }
}

/** Members are trusted, and anybody can make an identity. So a signed host joins a mesh only with a key. */
function meshOf({ mesh = true, keyFile }: HostFlags, pub: SignedPub | null): boolean | 'passive' {
  const isMember = pub === null || (pub.isFollowingAll && keyFile !== undefined)
  return isMember && (mesh || 'passive')
}

/** Tells the node that it is open on purpose. */
function openAccessOf({ allowAnyone }: HostFlags): (() => true) | undefined {
  return allowAnyone === true ? () => true : undefined
}
