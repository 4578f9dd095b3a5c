/**
 * Keeps the keys of this browser's accounts in IndexedDB. Only `deleteKeys` ever drops any.
 *
 * Under a name is the account in use, and under `NAME former` a list of those that it has replaced.
 */
import { createKeys, signed, type Identity, type Keys } from '../../entries/signed.js'
import { browser, event } from './browser-types.js'
import { LocalStorageNotes } from './local-storage-notes.js'

type Stored = { current: Keys | undefined; former: Keys[] }

/** Up to version 0.8.0, keys were made so that scripts can sign with them, but cannot read them. */
export const canExport = (keys: Keys): keys is { private: string } => 'private' in keys && typeof keys.private === 'string'

/** Rejects if the keys are damaged. */
export const identityOfKeys = async (keys: Keys): Promise<Identity> => (await signed({ keys, follow: [] })).identity

/** Resolves with the keys in use. If there are none, it stores `given`, or new ones. */
export async function keptKeys(name: string, given?: Keys): Promise<Keys> {
  const fresh = given ?? await createKeys()
  const { current } = await change(name, ({ current = fresh, former }) => ({ current, former }))
  if (given === undefined && current === fresh) new LocalStorageNotes(await identityOfKeys(fresh)).set('use', 'unused')
  return current
}

export async function formerKeys(name: string): Promise<Keys[]> {
  return (await change(name, (stored) => stored)).former
}

/** Makes these the keys in use, and keeps the former ones. */
export async function useKeys(name: string, keys: Keys): Promise<void> {
  await change(name, ({ current, former }) => ({
    current: keys,
    former: (current === undefined ? former : [current, ...former]).filter((other) => !areSame(other, keys))
  }))
}

export async function deleteKeys(name: string, keys: Keys): Promise<void> {
  await change(name, ({ current, former }) => ({
    current: current === undefined || areSame(current, keys) ? undefined : current,
    former: former.filter((other) => !areSame(other, keys))
  }))
}

/** A name has at most one pair of keys that cannot be exported. */
const areSame = (one: Keys, other: Keys): boolean => secretOf(one) === secretOf(other)
const secretOf = (keys: Keys): string | null => (canExport(keys) ? keys.private : null)

/** Reads and writes in one transaction, so that two tabs agree. Resolves with the result once it is on disk. */
async function change<Result extends Stored>(name: string, next: (stored: Stored) => Result): Promise<Result> {
  const opening = browser.indexedDB.open('keys')
  opening.addEventListener('upgradeneeded', () => opening.result.createObjectStore('keys'))
  await event(opening, 'success')
  const transaction = opening.result.transaction('keys', 'readwrite', { durability: 'strict' })
  const table = transaction.objectStore('keys')
  const [current, former] = [table.get(name), table.get(`${name} former`)]
  const changed = new Promise<Result>((resolve) => {
    former.addEventListener('success', () => {
      const result = next({ current: current.result as Keys | undefined, former: former.result as Keys[] | undefined ?? [] })
      if (result.current !== current.result) table.put(result.current, name)
      if (result.former !== former.result) table.put(result.former, `${name} former`)
      resolve(result)
    })
  })
  await event(transaction, 'complete').finally(() => opening.result.close())
  return changed
}
