/**
 * Keeps a person's keys in IndexedDB. Scripts can sign with the secret, but cannot read it.
 */

/** Returns the keys that this browser has under a name, and creates them at the first visit. */
export async function keptKeys(name) {
  const fresh = await crypto.subtle.generateKey('Ed25519', false, ['sign', 'verify'])
  const opening = indexedDB.open('keys')
  opening.onupgradeneeded = () => opening.result.createObjectStore('keys')
  await event(opening, 'success')
  // One transaction reads and writes, so that two new tabs get the same keys.
  const transaction = opening.result.transaction('keys', 'readwrite', { durability: 'strict' })
  const kept = transaction.objectStore('keys').get(name)
  kept.onsuccess = () => kept.result ?? kept.source.add(fresh, name)
  await event(transaction, 'complete')
  opening.result.close()
  return kept.result ?? fresh
}

function event(target, type) {
  return new Promise((resolve, reject) => {
    target.addEventListener(type, resolve)
    target.onerror = target.onabort = () => reject(target.error)
  })
}
