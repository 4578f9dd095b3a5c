/**
 * Deletes a person's data at the pubs, and then removes the account from this browser.
 */

export async function deleteAccount(tab, name, identity, { force = false } = {}) {
  const { connected, synced, error } = tab.status.value
  if (!connected) throw new Error('Go online first. Nothing was deleted.')
  const { store } = tab.value
  await store.deleteAll({ prefix: 'likes/' }) // Of a shared name, this deletes only the person's own part.
  await store.deleteAll({ prefix: `${identity}/` })
  const unfollowing = () => store.peers().filter(({ obstacle }) => obstacle === 'unfollowed').map(({ host }) => host)
  const before = unfollowing()
  const canConfirm = before.length === 0 || before.length < store.peers().length
  // Only these keys can delete, so they stay until the pubs have confirmed, and have sent all.
  if (canConfirm) await store.settled({ disk: true, peers: 1, timeoutMs: 60_000 })
  await store.settled({ peers: 'connected', timeoutMs: 60_000 })
  if (!synced) throw new Error(`This device was not in sync, so posts may be left. Try again. ${error?.message ?? ''}`)
  const missed = [...new Set([...before, ...unfollowing()])]
  if (missed.length > 0 && !force) {
    throw new Error(`These hosts do not follow you, so they may keep your old posts: ${missed.join(', ')}. Ask their operators.`)
  }
  await tab.close()
  for (const database of [`pull-gossip ${name}`, `pull-gossip ${name} keys`]) {
    await new Promise((onsuccess, onerror) => Object.assign(indexedDB.deleteDatabase(database), { onsuccess, onerror }))
  }
}
