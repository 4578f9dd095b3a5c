/**
 * Explains the errors of a dial whose scheme is not that of the listener, such as `wss://` to a
 * plain host. Node passes on only what OpenSSL or its HTTP parser stumbled over.
 */

/** What OpenSSL says of an answer that is no TLS record. The words differ between its versions. */
const noTls = /wrong[ _]version[ _]number|packet[ _]length[ _]too[ _]long|unknown[ _]protocol|record[ _]layer[ _]failure/i

/** Puts the probable cause into the message of a socket's error, and returns that same error. */
export function explained(error: Error, scheme: string): Error {
  const { message } = error
  if (noTls.test(message)) {
    const plain = scheme === 'wss' ? 'ws://' : 'tcp://'
    error.message = `that port answers without TLS: dial it with ${plain}, or let the host listen at ${scheme}://`
  } else if (message.startsWith('Parse Error')) {
    const other = scheme === 'wss' ? 'tls:// if the host listens on TLS' : 'tcp:// if the host listens on TCP'
    error.message = `${message}; that port does not accept WebSockets: use ${other}`
  } else if (message === 'socket hang up' && scheme === 'ws') {
    error.message =
      `${message}; a proxy without a server does that, and so does a port that expects TLS, which needs wss:// or tls://`
  }
  return error
}
