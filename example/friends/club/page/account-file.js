/**
 * Saves an account to a text file, reads such a file, and switches between accounts.
 */
import { canExport, identityOfKeys, keptKeys, useKeys } from './keys.js'

const fileBytesMax = 100_000

/** Returns the text of an account's file. */
export function textOfAccount({ keys, identity }) {
  if (!canExport(keys)) throw new Error('The key of this older account cannot leave this browser.')
  return [
    `This file opens the account ${identity.slice(0, 9)} at ${location.origin}`,
    'Keep it secret: whoever has it can post and delete as you.',
    '',
    `${keys.private}\n`
  ].join('\n')
}

/** Lets the browser download an account's file. */
export function saveAccount(account) {
  const href = URL.createObjectURL(new Blob([textOfAccount(account)], { type: 'text/plain' }))
  Object.assign(document.createElement('a'), { href, download: `${account.net}-account.txt` }).click()
  setTimeout(() => URL.revokeObjectURL(href), 60_000)
}

/** Resolves with the keys in a file, also if an editor or a mail program has saved it again. */
export async function keysInFile(file) {
  const text = file.size > fileBytesMax ? '' : await file.text()
  // This drops line breaks, the quotation marks of a mail, and the zero bytes of UTF-16.
  const [secret] = /[A-Za-z\d+/]{86}==\.ed25519/.exec(text.replace(/[\s\0\\>]/g, '')) ?? []
  if (secret === undefined) throw new Error('This is not an account file, or a part of it is missing. Nothing was changed.')
  const keys = { private: secret }
  await identityOfKeys(keys).catch(() => {
    throw new Error('This account file is damaged. Nothing was changed. Try another copy.')
  })
  return keys
}

/**
 * Makes these the keys that the next page load opens, and resolves with whether it did. It asks
 * before it replaces an account. That account stays in the browser, with its unsent posts.
 */
export async function switchAccount(user, keys) {
  const [current, next] = await Promise.all([await keptKeys(user, keys), keys].map(identityOfKeys))
  if (current === next) return true
  const question = `Open the account ${next.slice(0, 9)} instead of ${current.slice(0, 9)}? ` +
    'Go on only if it is your own. The present account stays in this browser, and you can switch back.'
  if (!confirm(question)) return false
  await useKeys(user, keys)
  return true
}
