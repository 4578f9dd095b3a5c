/**
 * Gives one sentence for each reason of `whyNotSent`, for the command-line program and its web
 * page.
 *
 * No store imports this file, so users' browser bundles do not contain the sentences.
 */
import type { NotSentReason } from '../../lib/protocol/sync/why-not-sent.js'

export const notSentSentences: Readonly<Record<NotSentReason, string>> = {
  disconnected: 'The peer is expected, but it is not connected.',
  sendOff: 'This host sends no changes on the stream to the peer.',
  receiveOff: 'The peer accepts no changes on its stream.',
  handshake: 'The peer has not sent its hello, or has not proved that it knows the key.',
  vector: 'The peer has not yet reported what it holds.',
  unfollowed: 'The peer does not follow the identity that wrote the change.',
  origin: 'The peer sent this change itself, but has not reported that it holds it.',
  disk: 'The journal of this host lacks the change, and cannot be written.',
  ahead: 'The peer reports changes of this host that this host does not know.',
  forbidden: 'The peer may not read this name.',
  silent: 'The peer is connected, but has stopped answering.',
  journal: 'The change waits until this host has written its journal.',
  delay: 'The change waits for the delay that is set for the stream.',
  pause: 'This host pauses briefly after a large frame of its own writes.',
  catchUp: 'This host is still sending older changes that the peer lacks.',
  fullPass: 'The peer fell behind, so this host is sending it all changed cells in turn.',
  backpressure: 'The connection is still busy with earlier frames.',
  queued: 'The change goes out with one of the next frames.',
  otherRoute: 'The change waits, because another host usually brings it to the peer sooner.',
  expired: 'The change had expired by the clock of the peer when it arrived.',
  refused: 'The change was sent, but the peer refused changes, perhaps this one.',
  unacknowledged: 'The change was sent, and the peer has not acknowledged it yet.'
}
