/**
 * Hashes, seals and opens with `node:crypto`, synchronously.
 */
import { hashDigits, nonceBytes, tagBytes, type Cipher, type CipherKeys } from './cipher.js'

/** The parts of Node's Buffer and of `node:crypto` that are used here. */
type Bytes = Uint8Array & { toString(encoding?: 'base64'): string }
type Buffers = { from(text: string, encoding?: 'base64'): Bytes; concat(list: Uint8Array[]): Bytes }
type Gcm = {
  setAAD(data: Uint8Array): Gcm
  setAuthTag(tag: Uint8Array): Gcm
  getAuthTag(): Bytes
  update(data: Uint8Array | string, encoding?: 'utf8'): Bytes
  final(): Bytes
}
type Hmac = { update(text: string): Hmac; digest(): Bytes; digest(encoding: 'base64url'): string }
type NodeCrypto = {
  createSecretKey(key: Uint8Array): object
  createHmac(algorithm: 'sha256', key: object): Hmac
  createCipheriv(algorithm: string, key: object, nonce: Uint8Array): Gcm
  createDecipheriv(algorithm: string, key: object, nonce: Uint8Array, options: { authTagLength: number }): Gcm
}

const algorithm = 'aes-256-gcm'

/** Returns null outside Node. An `import` would keep bundlers from building pages. */
export function nodeCipher(keys: CipherKeys): Cipher | null {
  const { process: platform } = globalThis as { process?: { getBuiltinModule?: (id: string) => unknown } }
  if (platform?.getBuiltinModule === undefined) return null
  const node = platform.getBuiltinModule('node:crypto') as NodeCrypto | undefined
  if (node?.createCipheriv === undefined) return null
  const { Buffer: buffers } = platform.getBuiltinModule('node:buffer') as { Buffer: Buffers }
  const names = node.createSecretKey(keys.names)
  const boxes = node.createSecretKey(keys.boxes)
  const nonces = node.createSecretKey(keys.nonces)
  return {
    hash: (text) => node.createHmac('sha256', names).update(text).digest('base64url').slice(0, hashDigits),
    seal(clear, bound, seed) {
      const nonce = node.createHmac('sha256', nonces).update(seed).digest().subarray(0, nonceBytes)
      const cipher = node.createCipheriv(algorithm, boxes, nonce).setAAD(buffers.from(bound))
      return buffers.concat([nonce, cipher.update(clear, 'utf8'), cipher.final(), cipher.getAuthTag()]).toString('base64')
    },
    open(box, bound) {
      const bytes = buffers.from(box, 'base64')
      if (bytes.length < nonceBytes + tagBytes) return null
      const cipher = node.createDecipheriv(algorithm, boxes, bytes.subarray(0, nonceBytes), { authTagLength: tagBytes })
      cipher.setAAD(buffers.from(bound)).setAuthTag(bytes.subarray(-tagBytes))
      const clear = cipher.update(bytes.subarray(nonceBytes, -tagBytes))
      try {
        cipher.final()
      } catch {
        return null
      }
      return clear.toString()
    }
  }
}
