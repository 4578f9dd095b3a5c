/**
 * Serves the commands of operator.ts, which logs in with the pub's own keys.
 */
import type { Store } from '../../../index.js'
import { isIdentity, type Identity } from '../../entries/signed.js'
import type { PhotoRows } from '../shared/photo-rows.js'
import { Refusal } from '../shared/refusal.js'
import { isUnwritable, type DiskSpace } from './disk-space.js'
import { readJson, type MemberRoutes } from './http.js'
import type { Listed, Members } from './members.js'
import { canMean, isTypoOf, lineOf, type Named } from './member-names.js'
import type { PhotoFiles } from './photo-files.js'

type Settings = {
  operator: Identity
  store: Store
  members: Members
  files: PhotoFiles
  disk: DiskSpace
  rows: PhotoRows
  invitationLink: () => string
}

/** A deleted account stays in the operator's list: its key still opens the club, so nobody can hide by it. */
export type ListedForOperator = Listed & { isDeleted: boolean }

export function operatorRoutes({ operator, store, members, files, disk, rows, invitationLink }: Settings): MemberRoutes {
  const forOperator = (route: MemberRoutes[string]): MemberRoutes[string] => (call) => {
    if (call.member !== operator) throw new Refusal(403, 'Only the operator can do this.')
    return route(call)
  }

  /** Finds a member by name, or by the start of their identity. Anybody can take any name, so there must be only one. */
  function find(who: string): Named {
    const meant = members.list().filter((member) => canMean(who, member))
    const [first] = meant
    if (first !== undefined && meant.length === 1) return { identity: first.identity, name: first.name }
    const problem = 'that name or identity, so nobody was removed.'
    if (isIdentity(who) && who !== operator) {
      const similar = members.list().find((member) => isTypoOf(who, member))
      if (similar !== undefined) throw new Refusal(404, `No member has ${problem} Did you mean this one?\n${lineOf(similar)}`)
      // A restored pub may not know a person whom the operator removes again.
      return { identity: who, name: '' }
    }
    if (first === undefined) throw new Refusal(404, `No member has ${problem} Take an identity from the command "members".`)
    const question = `${meant.length} members have ${problem} Repeat the command with one of these identities:`
    throw new Refusal(404, [question, ...meant.map((member) => lineOf(member))].join('\n'))
  }

  async function evenOnFullDisk(command: string, write: () => Promise<void>, freeSpace = (): void => {}): Promise<void> {
    try {
      await disk.forOperator(write, async () => {
        freeSpace()
        await store.settled({ disk: true }) // The journal tries again immediately.
      })
    } catch (error) {
      if (!isUnwritable(error)) throw error
      throw new Refusal(507, `The pub cannot write to its disk. Free some space there, and then repeat: ${command}`, 'pub-full')
    }
  }

  return {
    'GET /club/operator/members': forOperator((): ListedForOperator[] =>
      members.list().map((one) => ({ ...one, isDeleted: rows.isAccountDeleted(one.identity) }))
    ),
    'POST /club/operator/remove': forOperator(async ({ request }) => {
      const { who } = await readJson(request)
      const removed = find(typeof who === 'string' ? who.trim() : '')
      const { identity } = removed
      const isUnknown = !members.isKnown(identity)
      await evenOnFullDisk(`remove ${identity}`, () => members.remove(identity), () => files.deleteAllOf(identity))
      return { removed, isUnknown, invitationLink: invitationLink() }
    }),
    'POST /club/operator/new-invitation': forOperator(async () => {
      await evenOnFullDisk('new-invitation', () => members.replaceInvitation())
      members.reopen()
      return { invitationLink: invitationLink() }
    })
  }
}
