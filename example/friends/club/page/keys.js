/**
 * Keeps the keys of this browser's accounts in IndexedDB. Only `deleteKeys` ever drops any.
 *
 * Under a name is the account in use, and under `NAME former` a list of those that it has replaced.
 */
import { createKeys, signed } from 'pull-gossip/signed'

/** Up to version 0.8.0, keys were made so that scripts can sign with them, but cannot read them. */
export const canExport = (keys) => typeof keys.private === 'string'

/** Rejects if the keys are damaged. */
export const identityOfKeys = async (keys) => (await signed({ keys, follow: [] })).identity

/** Resolves with the keys in use. If there are none, it stores `fresh`, or new ones. */
export async function keptKeys(name, fresh) {
  fresh ??= await createKeys()
  const { current } = await change(name, ({ current = fresh, former }) => ({ current, former }))
  return current
}

export async function formerKeys(name) {
  return (await change(name, (stored) => stored)).former
}

/** Makes these the keys in use, and keeps the former ones. */
export async function useKeys(name, keys) {
  await change(name, ({ current, former }) => ({
    current: keys,
    former: [current, ...former].filter((other) => other !== undefined && !areSame(other, keys))
  }))
}

export async function deleteKeys(name, keys) {
  await change(name, ({ current, former }) => ({
    current: current === undefined || areSame(current, keys) ? undefined : current,
    former: former.filter((other) => !areSame(other, keys))
  }))
}

/** A name has at most one pair of keys that cannot be exported. */
const areSame = (one, other) => one.private === other.private

/** Reads and writes in one transaction, so that two tabs agree. Resolves with the result once it is on disk. */
async function change(name, next) {
  const opening = indexedDB.open('keys')
  opening.onupgradeneeded = () => opening.result.createObjectStore('keys')
  await event(opening, 'success')
  const transaction = opening.result.transaction('keys', 'readwrite', { durability: 'strict' })
  const table = transaction.objectStore('keys')
  const [current, former] = [table.get(name), table.get(`${name} former`)]
  let result
  former.onsuccess = () => {
    result = next({ current: current.result, former: former.result ?? [] })
    if (result.current !== current.result) table.put(result.current, name)
    if (result.former !== former.result) table.put(result.former, `${name} former`)
  }
  await event(transaction, 'complete').finally(() => opening.result.close())
  return result
}

export function event(target, type) {
  return new Promise((resolve, reject) => {
    target.addEventListener(type, resolve)
    target.onerror = target.onabort = () => reject(target.error)
  })
}
