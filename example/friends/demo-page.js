/**
 * The part of the page that only the demo has: a first friend, and the switch that makes the pub lie.
 */
import { formerExports } from 'pull-gossip/club'
import { $ } from './dom.js'

/**
 * Opens an account without a club, behind those parts of a club's interface that page.js needs. An app
 * of your own does that with `keepNode`, as in docs/guide/social-app.md.
 */
export async function openDemoAccount(options) {
  const account = await formerExports.club.openAccount(options)
  const { identity, graph, tab } = account
  tab.subscribe(() => tab.value?.connect('/gossip'))
  const listeners = new Set()
  const tell = () => listeners.forEach((listener) => listener())
  account.subscribe(tell)
  tab.status.subscribe(tell)
  return {
    identity,
    graph,
    /** @returns {Omit<import('pull-gossip/club').ClubState, 'hasInvitation' | 'invitationLink'>} */
    get value() {
      const { session, isLeaving, isDeleted } = account
      const state = { ...tab.status.value, ...formerExports.status.nodeSummaryOf(tab.status.value, session !== null) }
      if (isLeaving || isDeleted) return { ...state, status: isDeleted ? 'deleted' : 'deleting', store: null, me: null }
      return { ...state, store: session?.store ?? null, me: session?.me ?? null }
    },
    subscribe: (listener) => void listeners.add(listener),
    deleteAccount: () => account.delete()
  }
}

/** Returns a function to call with each new app and the follow graph. */
export function demoPage(user, firstFriend) {
  let forgeries = 0
  function onRefused({ code, count, by }) {
    if (by !== 'us' || code !== 'signature') return
    forgeries += count
    $('refused').textContent = `This page refused ${forgeries} ${forgeries === 1 ? 'change' : 'changes'} from the pub: ` +
      'the signature did not fit. A pub can hold back a post, but cannot alter it.'
  }

  function open(app, graph) {
    app.store.on('refused', onRefused)
    const name = app.nameOf(app.me.identity)
    if (name.value !== undefined) return
    name.write(user === 'me' ? 'Ann' : user)
    graph.follow(firstFriend)
  }

  $('demo').hidden = false
  $('lying').onchange = () => fetch(`/lying?${$('lying').checked}`, { method: 'PUT' })
  fetch('/lying').then(async (response) => {
    $('lying').checked = await response.json()
    $('lying').disabled = false
  }).catch(() => {}) // Offline, the switch stays disabled.
  return open
}
