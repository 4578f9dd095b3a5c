/**
 * Serves `/members`: GET lists the members of the network, and POST removes a dead one.
 */
import type { GossipNode } from '../../../addons/node/node.js'
import { fields, Refusal, writing, wrongField, type Route } from '../answer.js'
import { bodyFieldsOf } from '../api/table.js'
import { reading } from './value-answer.js'
import { membersOf } from '../state/members.js'

export function membersRoute(node: GossipNode): Route {
  return async (request) => {
    if (request.path.length !== 1 || request.path[0] !== 'members') return null
    if (writing(request)) remove(node, (await fields(request, bodyFieldsOf('/members'))).get('remove'))
    return { json: reading(node.store, node.host, membersOf(node)) }
  }
}

function remove(node: GossipNode, host: unknown): void {
  if (typeof host !== 'string') throw wrongField('remove', 'the name of a member', host)
  const member = membersOf(node).find((one) => one.host === host)
  const name = JSON.stringify(host)
  if (member === undefined) throw new Refusal(404, `${name} is not a member; nothing was removed.`)
  if (member.state === 'there') throw new Refusal(409, `${name} is running, and was not removed; stop it first.`)
  node.remove(host)
}
