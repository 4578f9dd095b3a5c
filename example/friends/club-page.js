/**
 * The part of the page that only a club has: the invitation, and the list of the pub's members.
 */
import { isIdentity } from 'pull-gossip/signed'
import { $ } from './dom.js'

export function clubPage(redraw) {
  takeInvitation()
  addEventListener('hashchange', () => takeInvitation() && location.reload())
  const invitation = localStorage.getItem('invitation')
  const names = new Map()
  $('uninvited').hidden = invitation !== null
  if (invitation === null) return { connect: [], names, open() {} }

  const query = new URLSearchParams({ invitation })
  $('invitation').textContent = `${location.origin}/#${query}`
  $('invite').hidden = false

  /** The pub's word on members is not signed. So it only suggests whom to follow. */
  async function listMembers() {
    const response = await fetch(`/members?${query}`).catch(() => null)
    $('uninvited').hidden = response?.status !== 403
    if (!response?.ok) return
    const members = await response.json()
    names.clear()
    for (const [identity, name] of members) if (isIdentity(identity)) names.set(identity, String(name))
    redraw()
  }
  addEventListener('hashchange', listMembers)
  setInterval(() => document.hidden || listMembers(), 30_000)
  return { connect: `/gossip?${query}`, names, open: listMembers }
}

/** Moves an invitation from the address into the browser's storage. Returns whether there was one. */
function takeInvitation() {
  const invitation = new URLSearchParams(location.hash.slice(1)).get('invitation')
  if (invitation === null) return false
  localStorage.setItem('invitation', invitation)
  history.replaceState(null, '', location.pathname + location.search)
  return true
}
