/**
 * Passes an account to a second device by a link.
 *
 * Browsers and messengers remember links. So the link does not contain the account, but a key to an
 * encrypted copy, which the pub gives out once, within ten minutes (server/device-links.ts).
 */
import type { Keys } from '../../entries/signed.js'
import { post, type Login } from '../shared/login.js'
import { hashOf, hexOf } from '../shared/photo-rows.js'
import { Refusal } from '../shared/refusal.js'
import { keysInFile, textOfAccount } from './account-file.js'
import type { Account } from './account.js'
import { browser } from './browser-types.js'

/** Each key encrypts only one text, so the nonce can be fixed. */
const cipher = { name: 'AES-GCM', iv: /* @__PURE__ */ new Uint8Array(12) }

const keyOf = (secret: Uint8Array<ArrayBuffer>) =>
  crypto.subtle.importKey('raw', secret, cipher.name, false, ['encrypt', 'decrypt'])
const bytesOf = (hex: string) => Uint8Array.from(hex.match(/../g) ?? [], (digits) => parseInt(digits, 16))

export async function createDeviceLink(account: Account, login: Login): Promise<string> {
  const secret = crypto.getRandomValues(new Uint8Array(16))
  const box = await crypto.subtle.encrypt(cipher, await keyOf(secret), new TextEncoder().encode(textOfAccount(account)))
  await login.json('/club/handover', { id: await hashOf(secret), box: hexOf(new Uint8Array(box)) })
  return `${browser.location.origin}/#device=${hexOf(secret)}`
}

/** Resolves with the keys for the value of `device` in a link. */
export async function keysOfDeviceLink(hex: string): Promise<Keys> {
  if (!/^[\da-f]{32}$/.test(hex)) {
    throw new Refusal(400, 'This link is not complete. Copy all of it from your other device.', 'bad-link')
  }
  const secret = bytesOf(hex)
  const box = String(await post(`${browser.location.origin}/club/handover/take`, { id: await hashOf(secret) }))
  return keysInFile(new Blob([await crypto.subtle.decrypt(cipher, await keyOf(secret), bytesOf(box))]))
}
