/**
 * Stands in for the package pull-net, whose published version does not run on today's Node.
 *
 * Projects keep copies of this folder, so it may use only the public API of pull-gossip.
 */
'use strict'
const { Duplex } = require('node:stream')
const tcp = require('pull-gossip/tcp')

/**
 * A connection that also works as a stream of Node, for programs that wrap it with
 * `toPull.duplex`. A program uses `source` and `sink`, or the methods of Node, but not both.
 */
class Socket extends Duplex {
  #connection
  /** The sink's pending read, and the write that waits for one. */
  #read = null
  #write = null
  #isSunk = false

  constructor(connection) {
    super()
    this.#connection = connection
    this.source = connection.source
    this.sink = connection.sink
    for (const name of ['remoteAddress', 'remotePort', 'remoteFamily']) {
      Object.defineProperty(this, name, { enumerable: true, get: () => connection[name] })
    }
    // Without a listener, `destroy(error)` would be an uncaught exception.
    this.on('error', () => {})
  }

  _read() {
    this.source(null, (end, bytes) => (end instanceof Error ? this.destroy(end) : this.push(end ? null : bytes)))
  }

  _write(bytes, _encoding, done) {
    this.#offer({ end: null, bytes, done })
  }

  _final(done) {
    this.#offer({ end: true, done })
  }

  _destroy(error, done) {
    // After a clean end the connection closes by itself, once its last bytes are sent.
    if (!this.readableEnded || !this.writableFinished) this.#connection.destroy(error ?? undefined)
    done(error)
  }

  #offer(write) {
    this.#write = write
    if (this.#isSunk) return this.#handOver()
    this.#isSunk = true
    this.sink((abort, cb) => {
      if (!abort) {
        this.#read = cb
        return this.#handOver()
      }
      this.destroy(abort === true ? undefined : abort)
      cb(abort)
    })
  }

  #handOver() {
    const [read, write] = [this.#read, this.#write]
    if (read === null || write === null) return
    this.#read = this.#write = null
    read(write.end, write.bytes)
    write.done()
  }
}

exports.createServer = (onStream) => tcp.createServer((connection) => onStream(new Socket(connection)))

exports.connect = (port, ...rest) => {
  const cb = typeof rest.at(-1) === 'function' ? rest.pop() : undefined
  const socket = new Socket(tcp.connect(port, rest[0], cb && ((error) => (error ? cb(error) : cb(null, socket)))))
  return socket
}
