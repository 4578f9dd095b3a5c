/**
 * Keeps this path working for apps of version 0.9.0. New apps import `pull-gossip/club`.
 */
import { formerExports } from 'pull-gossip/club'
import { clubWordsOf } from './status.js'
import { confirmSwitch } from './words.js'

const { startClub, switchAccount } = formerExports.club

/** Unlike the `openClub` of the package, this joins as soon as the browser has an invitation, and its status is a sentence. */
export async function openClub({ net, onError = ({ message }) => alert(message), ...options }) {
  navigator.serviceWorker?.register('/offline.js').catch(() => {}) // Without it, the page loads only online.
  const club = await startClub({ ...options, net, onError, confirmSwitch }, { joinsUnasked: true })
  const { account, membership, photos, identity, subscribe } = club
  const initial = { store: account.session?.store ?? null, tone: 'waiting', status: 'Loading…' }
  const handle = {
    account,
    membership,
    photos,
    identity,
    initial,
    value: initial,
    subscribe,
    fetch: club.fetch.bind(club),
    deviceLink: club.deviceLink.bind(club),
    saveAccount: club.saveAccount.bind(club),
    openAccountFile: club.openAccountFile.bind(club),
    async switchAccount(keys) {
      await account.session?.store.settled({ disk: true })
      if (await switchAccount(account.user, keys, confirmSwitch)) location.reload()
    }
  }
  subscribe(() => {
    const [tone, status] = clubWordsOf(account.tab.status.value, account.session !== null, membership, photos.uploads)
    handle.value = { store: account.session?.store ?? null, tone, status }
  })
  return handle
}
