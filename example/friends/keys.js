/**
 * Keeps a person's keys in IndexedDB. Scripts can sign with the secret, but cannot read it.
 */

/** Returns the keys that this browser has under a name, and creates them at the first visit. */
export async function keptKeys(name) {
  const fresh = await crypto.subtle.generateKey('Ed25519', false, ['sign', 'verify'])
  // One transaction reads and writes, so that two new tabs get the same keys.
  const kept = await transact((keys) => {
    const reading = keys.get(name)
    reading.onsuccess = () => reading.result ?? keys.add(fresh, name)
    return reading
  })
  return kept ?? fresh
}

export async function deleteKeys(name) {
  await transact((keys) => keys.delete(name))
}

/** Resolves with the result of a request, once its transaction is on disk. */
async function transact(request) {
  const opening = indexedDB.open('keys')
  opening.onupgradeneeded = () => opening.result.createObjectStore('keys')
  await event(opening, 'success')
  const transaction = opening.result.transaction('keys', 'readwrite', { durability: 'strict' })
  const requested = request(transaction.objectStore('keys'))
  await event(transaction, 'complete')
  opening.result.close()
  return requested.result
}

export function event(target, type) {
  return new Promise((resolve, reject) => {
    target.addEventListener(type, resolve)
    target.onerror = target.onabort = () => reject(target.error)
  })
}
