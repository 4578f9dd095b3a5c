/**
 * Names the host and mode under which rows are written, and compares the modes of two servers.
 */
import { lifeOf, readLife } from '../../../lib/protocol/persistence/entries.js'
import { hostIn } from '../raw-entries.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { ownerOf as identityOf } from '../../../lib/protocol/signed/identity.js'
import { graphMark } from '../../../lib/protocol/signed/seal-journal.js'

/** Returns what a journal has as its owner: the host, then `~` and a mode, such as `signed in NET`. */
export function ownerOf(replica: Replica): string {
  return readLife(lifeOf(replica)).owner as string
}

/** Returns the part of an owner in which all servers must agree: all but the host's or device's name, and whom it follows. */
export function modeIn(owner: string): string {
  return (identityOf(owner) ?? '') + owner.slice(hostIn(owner).length).replace(graphMark, '')
}
