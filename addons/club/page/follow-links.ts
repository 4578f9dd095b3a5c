/**
 * Follows invitations and device links. Their secret is after the `#`, which browsers send to no server.
 */
import { importAccount, type ConfirmSwitch } from './account-file.js'
import { browser } from './browser-types.js'
import { keysOfDeviceLink } from './device-link.js'

export type Link = { invitation: string | undefined; device: string | undefined }

/** Finds a link in an address or in a pasted message, where it often ends with a full stop. */
export function linkIn(text: string): Link | null {
  const secretOf = (name: string): string | undefined => new RegExp(`[#&]${name}=(?:\\s|%20)*([\\w-]+)`).exec(text)?.[1]
  const link = { invitation: secretOf('invitation'), device: secretOf('device') }
  return link.invitation === undefined && link.device === undefined ? null : link
}

export const keptInvitation = (): string | null => browser.localStorage.getItem('invitation')

/** Keeps a link's invitation, which joins nobody yet, or opens its account. Resolves with whether it opened one. */
export async function followLink({ invitation, device }: Link, user: string, confirm: ConfirmSwitch): Promise<boolean> {
  if (invitation !== undefined) browser.localStorage.setItem('invitation', invitation)
  return device !== undefined && importAccount(user, await keysOfDeviceLink(device), confirm)
}

/** Returns the link in the page's address, and takes it out of the browser's history. */
export function takeLinkFromAddress(): Link | null {
  const { location, history } = browser
  const link = linkIn(location.hash)
  if (link !== null) history.replaceState(null, '', location.pathname + location.search)
  return link
}
