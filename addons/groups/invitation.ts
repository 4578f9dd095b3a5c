/**
 * Writes and reads invitation links: `BASE#link1.ID.SECRET`.
 *
 * The secret is last, so its check digits reveal a cut link. The pub checks the id. The id has only
 * letters and digits, because chat programs change `_` and `--`.
 */
import { GossipError, isGossipError, reasonIn } from '../../lib/base/errors.js'
import { groupRoomPrefix, isGroupRoom } from '../../lib/host/core/group-part.js'
import { openGroup } from '../private/group.js'
import { otherText, unformatted } from '../private/pasted-secrets.js'
import { readSecret } from '../private/secret.js'
import { subtleOf } from '../private/web-cipher.js'

export type Invitation = { id: string; room: string; secret: string; ticket: string }

/** In an id, each of these is written as `z` and its index. */
const escaped = 'z-_'

export function linkOf(base: string | undefined, { id, secret }: Pick<Invitation, 'id' | 'secret'>): string {
  const digits = id.slice(groupRoomPrefix.length).replace(/[z_-]/g, (character) => `z${escaped.indexOf(character)}`)
  return `${base === undefined ? '' : `${base.replace(/#.*/s, '')}#`}link1.${digits}.${secret}`
}

/** Resolves with the group that begins with this secret. */
export async function invitationOf(secret: string): Promise<Invitation> {
  const { room, ticket } = await openGroup(secret)
  return { id: room, room, secret, ticket }
}

/** Reads a link or a bare secret, as people paste it. Rejects with `ERR_LINK`, and never quotes the text. */
export async function readLink(given: string | { readonly href: string }): Promise<Invitation> {
  subtleOf()
  const { href: text = given } = Object(given) as { href?: unknown }
  const whole = typeof text === 'string' ? unformatted(text).replaceAll(' ', '') : ''
  const [, version = '1', digits] = /link(\d{1,3})\.([^.#/]{0,99})\.secret\d/i.exec(whole) ?? []
  if (version !== '1') throw linkError('the link is of a newer version', 'Reload the page, or update the app.')
  const invitation = await invitationIn(given)
  if (digits === undefined) return invitation
  const id = groupRoomPrefix + digits.replace(/z([0-2])/g, (_, index: string) => escaped.charAt(Number(index)))
  if (!isGroupRoom(id) || /z(?![0-2])/.test(digits)) throw linkError('the link is damaged', 'Copy it again.')
  return { ...invitation, id }
}

export function linkError(problem: string, remedy: string): GossipError {
  return new GossipError('ERR_LINK', `${problem}; nothing was changed. ${remedy}`)
}

async function invitationIn(given: unknown): Promise<Invitation> {
  try {
    return await invitationOf(await readSecret(given))
  } catch (error) {
    if (!isGossipError(error)) throw error
    if (error.cause === otherText) throw linkError('this is not a whole link', 'Copy it again, to its very end.')
    throw new GossipError('ERR_LINK', `this is not a whole link: ${reasonIn(error)}`)
  }
}
