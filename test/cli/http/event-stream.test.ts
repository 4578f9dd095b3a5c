/**
 * Tests an event stream whose reader accepts all data immediately.
 */
import { once } from 'node:events'
import { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import test from 'tape'
import { EventStream } from '../../../cli/http/event-stream.js'

/** A response whose bytes are taken as soon as they are written. */
function swift(): ServerResponse {
  const socket = new Duplex({ read: () => {}, write: (_bytes, _encoding, done) => done() }) as Socket
  const response = new ServerResponse(new IncomingMessage(socket))
  response.assignSocket(socket)
  return response
}

test('yields to the event loop when a long stream is read quickly', async (t) => {
  const response = swift()
  let told = 0
  const go = (): void => {
    for (; stream.hasSpace && told < 20_000; told += 1) stream.tell('change', { name: 'x'.repeat(100) })
    if (told === 20_000) response.destroy()
  }
  const ended = once(response, 'close')
  const stream = new EventStream(response, go, () => {})
  go()
  const seen = await new Promise<number>((resolve) => void setTimeout(() => resolve(told), 1))
  t.ok(seen > 0 && seen < 20_000, `a timer was called when ${seen} of 20,000 events were told`)
  await ended
  t.equal(told, 20_000, 'and all were told in the end')
})
