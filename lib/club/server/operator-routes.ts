/**
 * Serves the commands of operator.ts, which logs in with the pub's own keys.
 */
import { isIdentity, type Identity } from '../../entries/signed.js'
import type { PhotoRows } from '../shared/photo-rows.js'
import { Refusal } from '../shared/refusal.js'
import { readJson, type MemberRoutes } from './http.js'
import type { Listed, Members } from './members.js'

type Settings = { operator: Identity; members: Members; rows: PhotoRows; invitationLink: () => string }

export type Named = Pick<Listed, 'identity' | 'name'>

/** A deleted account stays in the operator's list: its key still opens the club, so nobody can hide by it. */
export type ListedForOperator = Listed & { isDeleted: boolean }

export function operatorRoutes({ operator, members, rows, invitationLink }: Settings): MemberRoutes {
  const forOperator = (route: MemberRoutes[string]): MemberRoutes[string] => (call) => {
    if (call.member !== operator) throw new Refusal(403, 'Only the operator can do this.')
    return route(call)
  }

  /** Finds a member by name, or by the start of their identity. Anybody can take any name, so there must be only one. */
  function find(who: string): Named {
    const isMeant = ({ identity, name }: Named): boolean =>
      who.startsWith('@') ? identity.startsWith(who) : name.normalize() === who.normalize()
    const [first, ...others] = who === '' || who === '@' ? [] : members.list().filter(isMeant)
    if (first !== undefined && others.length === 0) return { identity: first.identity, name: first.name }
    // A restored pub may not know a person whom the operator removes again.
    if (isIdentity(who) && who !== operator) return { identity: who, name: '' }
    const problem = first === undefined ? 'No member has' : `${others.length + 1} members have`
    const remedy = 'Take an identity from the command "members".'
    throw new Refusal(404, `${problem} that name or identity, so nobody was removed. ${remedy}`)
  }

  return {
    'GET /club/operator/members': forOperator((): ListedForOperator[] =>
      members.list().map((one) => ({ ...one, isDeleted: rows.isAccountDeleted(one.identity) }))
    ),
    'POST /club/operator/remove': forOperator(async ({ request }) => {
      const { who } = await readJson(request)
      const removed = find(String(who).trim())
      await members.remove(removed.identity)
      return { removed, invitationLink: invitationLink() }
    }),
    'POST /club/operator/new-invitation': forOperator(async () => {
      await members.replaceInvitation()
      return { invitationLink: invitationLink() }
    })
  }
}
