/**
 * Creates a group's secret, and derives its keys, its ticket and its room's name (spec/private-groups.md).
 */
import { misuse } from '../../lib/base/errors.js'
import { encoder } from '../../lib/base/json.js'
import { groupRoomPrefix } from '../../lib/host/core/group-part.js'
import { fromDigits, toDigits, type OwnBytes } from '../../lib/base/base64.js'
import { hashDigits, type CipherKeys } from './cipher.js'
import { checkDigits, keyDigits, mistyped, readingsOf, secretIn, ticketIn } from './pasted-secrets.js'
import { subtleOf } from './web-cipher.js'

const keyBytes = 32

/**
 * Resolves with the secret of a new group. Its holder can read and change all that the group holds.
 *
 * Rejects with `ERR_OPTION` in a page without WebCrypto.
 *
 * @example
 * ```ts
 * import { createSecret, openGroup } from 'pull-gossip/private'
 *
 * const secret = await createSecret() // Only members may know it.
 * const { room } = await openGroup(secret)
 * console.log(room.startsWith('group1-')) // prints: true
 * ```
 */
export async function createSecret(): Promise<string> {
  subtleOf()
  for (;;) {
    const digits = toDigits(crypto.getRandomValues(new Uint8Array(keyBytes)))
    const all = digits + await checkOf(digits)
    // Chats and editors take `_` and `-` for formatting. Leaving them out costs under 3 of 256 bits.
    if (!/[_-]/.test(all)) return `secret1-${all}`
  }
}

/**
 * Resolves with the secret in a text, in its right spelling.
 *
 * Rejects with `ERR_OPTION` unless the text has one secret.
 */
export async function readSecret(text: unknown): Promise<string> {
  return (await Secret.read(text)).text()
}

/**
 * Resolves with the name of the room that a ticket admits to.
 *
 * Rejects with `ERR_OPTION` unless the text has one ticket, and no secret.
 */
export async function roomOf(ticket: string): Promise<string> {
  return groupRoomPrefix + (await sha256('room', ticketIn(ticket))).slice(0, hashDigits)
}

export class Secret {
  readonly #bytes: OwnBytes

  private constructor(digits: string) {
    this.#bytes = fromDigits(digits)
  }

  /** Rejects with `ERR_OPTION` unless the text has one secret. */
  static async read(text: unknown): Promise<Secret> {
    const found: Secret[] = []
    for (const digits of readingsOf(text)) {
      const secret = new Secret(digits.slice(0, keyDigits))
      if (await secret.isCheckedBy(digits.slice(keyDigits))) found.push(secret)
    }
    if (found.length > 1) throw misuse('the text has several secrets: pass one')
    if (found[0] !== undefined) return found[0]
    // This throws if it knows a more exact cause.
    secretIn(text)
    throw mistyped('secret')
  }

  async text(): Promise<string> {
    const digits = toDigits(this.#bytes)
    return `secret1-${digits}${await checkOf(digits)}`
  }

  async ticket(): Promise<string> {
    return `ticket1-${toDigits(await this.key('ticket'))}`
  }

  async cipherKeys(): Promise<CipherKeys> {
    const [names, boxes, nonces] = await Promise.all([this.key('names'), this.key('boxes'), this.key('nonces')])
    return { names, boxes, nonces }
  }

  private async isCheckedBy(digits: string): Promise<boolean> {
    return digits === await checkOf(toDigits(this.#bytes))
  }

  /** Each use has a key of its own. */
  private async key(use: string): Promise<OwnBytes> {
    const subtle = subtleOf()
    const root = await subtle.importKey('raw', this.#bytes, 'HKDF', false, ['deriveBits'])
    const how = { name: 'HKDF', hash: 'SHA-256', salt: new Uint8Array(), info: labelled(use) }
    return new Uint8Array(await subtle.deriveBits(how, root, 8 * keyBytes))
  }
}

async function checkOf(digits: string): Promise<string> {
  return (await sha256('check', digits)).slice(0, checkDigits)
}

async function sha256(use: string, text: string): Promise<string> {
  return toDigits(await subtleOf().digest('SHA-256', labelled(`${use} ${text}`)))
}

function labelled(text: string): OwnBytes {
  return encoder.encode(`pull-gossip private 1 ${text}`)
}
