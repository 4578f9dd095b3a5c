/**
 * Saves an account to a text file, reads such a file, and switches between accounts.
 */
import { decodeText } from '../../../lib/base/decode-text.js'
import { wrongOption } from '../../../lib/base/errors.js'
import type { Identity, Keys } from '../../entries/signed.js'
import { Refusal } from '../shared/refusal.js'
import type { Account } from './account.js'
import { browser } from './browser-types.js'
import { canExport, formerKeys, identityOfKeys, keptKeys, useKeys } from './keys.js'
import { LocalStorageNotes } from './local-storage-notes.js'

export type ConfirmSwitch = (next: Identity, current: Identity) => boolean | Promise<boolean>

const fileBytesMax = 100_000

/** Returns the text of an account's file. */
export function textOfAccount({ keys, identity }: Account): string {
  if (!canExport(keys)) throw new Refusal(400, 'The key of this older account cannot leave this browser.', 'old-account')
  return [
    `This file opens the account ${identity.slice(0, 9)} at ${browser.location.origin}`,
    'Keep it secret: whoever has it can post and delete as you.',
    '',
    `${keys.private}\n`
  ].join('\n')
}

/** Lets the browser download an account's file. */
export function saveAccount(account: Account): void {
  const href = URL.createObjectURL(new Blob([textOfAccount(account)], { type: 'text/plain' }))
  Object.assign(browser.document.createElement('a'), { href, download: `${account.net}-account.txt` }).click()
  setTimeout(() => URL.revokeObjectURL(href), 60_000)
}

/** Resolves with the keys in a file, also if an editor or a mail program has saved it again. */
export async function keysInFile(file: Blob): Promise<Keys> {
  const text = file.size > fileBytesMax ? '' : decodeText(new Uint8Array(await file.arrayBuffer()))
  // This drops line breaks, and the quotation marks of a mail.
  const [secret] = /[A-Za-z\d+/]{86}==\.ed25519/.exec(text.replace(/[\s\\>]/g, '')) ?? []
  if (secret === undefined) {
    throw new Refusal(400, 'This is not an account file, or a part of it is missing. Nothing was changed.', 'bad-file')
  }
  const keys = { private: secret }
  await identityOfKeys(keys).catch(() => {
    throw new Refusal(400, 'This account file is damaged. Nothing was changed. Try another copy.', 'bad-file')
  })
  return keys
}

/** Resolves with the accounts that the present one has replaced, without those that nobody has used. */
export async function otherAccounts(user: string): Promise<Map<Identity, Keys>> {
  const all = await Promise.all((await formerKeys(user)).map(async (keys) => [await identityOfKeys(keys), keys] as const))
  return new Map(all.filter(([identity]) => !new LocalStorageNotes(identity).isUnused))
}

/**
 * Makes these the keys that the next page load opens, and resolves with whether it did. It asks
 * before it replaces an account that was used. That account stays in the browser, with its unsent posts.
 */
export async function switchAccount(user: string, keys: Keys, confirm: ConfirmSwitch): Promise<boolean> {
  const [current, next] = [await identityOfKeys(await keptKeys(user, keys)), await identityOfKeys(keys)]
  if (current === next) return true
  if (!new LocalStorageNotes(current).isUnused && !isYes(await confirm(next, current))) return false
  await useKeys(user, keys)
  return true
}

/** A dialog may answer with a text such as "cancel", which must not count as a yes. */
function isYes(answer: unknown): boolean {
  if (answer && answer !== true) throw wrongOption('the answer of confirmSwitch', 'true or false', answer)
  return answer === true
}

/** Like `switchAccount`, for the keys from a file or a link. Their owner has joined before, and is not asked again. */
export async function importAccount(user: string, keys: Keys, confirm: ConfirmSwitch): Promise<boolean> {
  const isSwitched = await switchAccount(user, keys, confirm)
  if (isSwitched) new LocalStorageNotes(await identityOfKeys(keys)).choose()
  return isSwitched
}
