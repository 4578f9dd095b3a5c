/**
 * Words the refusal of a logout for the app's user: without ids, options or the word "pub".
 */
import { GossipError } from '../../lib/base/errors.js'
import type { ActiveTab } from './active-tab.js'
import { isMoving, type GroupRow } from './group-row.js'
import type { Condition } from './published-list.js'

/** The situations in which a device may have the last copy, in the order in which the error names them. */
const sentences = {
  moving: 'A group is getting a new link, which only this device may have. Wait until the group is saved.',
  unsent: 'A group has changes that the server has not confirmed. Wait until the group is saved.',
  full: 'A group is full, so the server lacks its latest changes. Its owner can renew it.',
  unknown: 'The server does not have a group. Its owner can bring it back, or you can copy it.',
  offline: 'The server does not answer, so nobody can check that it still has your data. Try again when you are online.',
  moved: 'A group has moved without this device. Follow its new link, or copy it.',
  renewed: 'A group was renewed, and the server no longer has the old one. Check that the new one has all that you need.',
  ended: 'A group was ended, and the server has deleted it. Copy it to keep its data.',
  unlisted: "The server's operator has removed a group. Copy it to keep its data.",
  foreign: 'The server knows a group under another link. Ask a member for the whole link, or copy it.'
}

type Situation = keyof typeof sentences

/**
 * Names the situation of each group that holds up the removal, because `discard` destroys them all.
 * The `cause` is the first error that the list shows for such a group.
 */
export function lastCopyError(active: ActiveTab, groups: GroupRow[], conditionOf: (group: GroupRow) => Condition): GossipError {
  const found = new Set<string>(groups.flatMap((group) => situationsOf(active, group, conditionOf(group))))
  const said = Object.entries(sentences).filter(([situation]) => found.has(situation)).map(([, sentence]) => sentence)
  const cause = groups.map((group) => conditionOf(group).error).find((error) => error !== null)
  return new GossipError('ERR_UNSENT', `this device may have the last copy of a group; nothing was removed. ${said.join(' ')}`, {
    cause
  })
}

function situationsOf({ pub, sent }: ActiveTab, group: GroupRow, { state }: Condition): Situation[] {
  if (group.gone !== null) return [group.gone]
  if (pub.lacksAdmission(group.room)) return ['unknown']
  if (state === 'full') return ['full']
  // The pub is not asked about a group while that moves.
  const isSilent = pub.connection === null || (group.move === null && !pub.connection.answers.has(group.room))
  if (isMoving(group)) return isSilent ? ['moving', 'offline'] : ['moving']
  if (!isSilent) return ['unsent']
  return sent.isRecorded(group) ? ['offline'] : ['unsent', 'offline']
}
