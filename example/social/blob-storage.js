/**
 * A storage for files.js in ssb-blobs.
 */
import { promisify } from 'node:util'
import pull from 'pull-stream'

const idOf = (hash) => `&${Buffer.from(hash, 'hex').toString('base64')}.sha256`
const pipe = promisify((source, sinkOf, done) => pull(source, sinkOf(done)))

export function blobStorage(blobs, max = 5 * 1024 * 1024) {
  return {
    async put(hash, bytes) {
      if (bytes.length >= max) throw new Error('The file is too large for blobs.max.')
      await pipe(pull.once(Buffer.from(bytes)), (done) => blobs.add(idOf(hash), done))
      await promisify(blobs.push)(idOf(hash))
    },
    async get(hash, size) {
      await promisify(blobs.want)(idOf(hash)) // This waits until a connected peer has the blob.
      return Buffer.concat(await pipe(blobs.get({ key: idOf(hash), max: size }), pull.collect))
    }
  }
}
