/**
 * Serves the commands of operator.js, which logs in with the pub's own keys.
 */
import { isIdentity } from 'pull-gossip/signed'
import { Refusal } from '../shared/login.js'
import { readJson } from './http.js'

export function operatorRoutes({ operator, members, invitationLink }) {
  const forOperator = (route) => (given) => {
    if (given.member !== operator) throw new Refusal(403, 'Only the operator can do this.')
    return route(given)
  }

  /** Finds a member by name, or by the start of their identity. Anybody can take any name, so there must be only one. */
  function find(who) {
    // A restored pub may not know a person whom the operator removes again.
    if (isIdentity(who) && who !== operator) return { identity: who, name: '' }
    const isMeant = (
      { identity, name }
    ) => (who.startsWith('@') ? identity.startsWith(who) : name.normalize() === who.normalize())
    const found = who === '' || who === '@' ? [] : members.list().filter(isMeant)
    if (found.length === 1) return found[0]
    const problem = found.length === 0 ? 'No member has' : `${found.length} members have`
    throw new Refusal(
      404,
      `${problem} that name or identity, so nobody was removed. Take an identity from the command "members".`
    )
  }

  return {
    'GET /club/operator/members': forOperator(() => members.list()),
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
