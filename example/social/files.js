/**
 * Encrypts files with age for a storage that must not read them, and checks what comes back.
 */

const bytesMax = 25_000_000

// Browsers run the scripts in other types, such as SVG and HTML, as your app. Those become plain downloads.
const safeTypes = /^(image\/(avif|gif|heic|jpeg|png|webp)|audio\/(mp4|mpeg|ogg|wav|webm)|video\/(mp4|quicktime|webm))(?=;|$)/
const typeOf = (type) => safeTypes.exec(type)?.[0] ?? 'application/octet-stream'

async function hashOf(bytes) {
  const digest = new Uint8Array(await crypto.subtle.digest('SHA-256', bytes))
  return Array.from(digest, (byte) => byte.toString(16).padStart(2, '0')).join('')
}

/** Stores a File or Blob under a new key, and resolves with the value for its row. */
export async function upload(storage, file) {
  if (file.size > bytesMax) throw new Error(`The file has over ${bytesMax} bytes.`)
  const age = await import('age-encryption') // Pages load it only when they need it.
  const key = await age.generateX25519Identity()
  const encrypter = new age.Encrypter()
  encrypter.addRecipient(await age.identityToRecipient(key))
  const bytes = await encrypter.encrypt(new Uint8Array(await file.arrayBuffer()))
  const hash = await hashOf(bytes)
  await storage.put(hash, bytes)
  return { key, hash, size: bytes.length, type: typeOf(file.type) }
}

/** Resolves with a Blob. Any member may have written these fields, and the storage may lie. */
export async function download(storage, { key, hash, size, type }) {
  const isValid = /^[\da-f]{64}$/.test(hash) && size > 0 && size <= 1.01 * bytesMax // Encryption adds a little.
  if (!isValid) throw new Error('The row names no valid file.')
  const bytes = await storage.get(hash, size)
  if (await hashOf(bytes) !== hash) throw new Error('The stored file is damaged.')
  const age = await import('age-encryption')
  const decrypter = new age.Decrypter()
  decrypter.addIdentity(key)
  return new Blob([await decrypter.decrypt(bytes)], { type: typeOf(type) })
}
