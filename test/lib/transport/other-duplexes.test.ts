/**
 * Tests `duplexOf` with the habits of other packages' duplexes, and a peer that reads late.
 */
import { once } from 'node:events'
import { Duplex, PassThrough } from 'node:stream'
import { setImmediate as turn } from 'node:timers/promises'
import pull from 'pull-stream'
import test from 'tape'
import { duplexOf } from '../../../lib/transport/socket.js'
import { ask, closed, connected, soon } from '../../support/loopback.js'

for (const method of ['uncork', 'write'] as const) {
  test(`keeps writing when drain is emitted inside ${method}`, async (t) => {
    const duplex = new Duplex({ read() {}, write: (_bytes, _encoding, done) => done() })
    let written = 0
    duplex.write = () => {
      written += 1
      if (method === 'write') duplex.emit('drain')
      return false
    }
    if (method === 'uncork') {
      let corks = 0
      duplex.cork = () => void (corks += 1)
      duplex.uncork = () => void ((corks -= 1) === 0 && duplex.emit('drain'))
    }
    pull(pull.values(Array.from({ length: 20_000 }, () => 'x')), duplexOf(duplex).sink)
    await turn()
    t.equal(written, 20_000)
  })
}

test('pauses a duplex that flows although it has a readable listener, as one of streamx', async (t) => {
  const inner = new PassThrough()
  let isFlowing = true
  const duplex = Object.defineProperty(inner, 'readableFlowing', { value: undefined })
  inner.on('readable', () => isFlowing && inner.read())
  inner.pause = () => {
    isFlowing = false
    return inner
  }
  const { source } = duplexOf(duplex)
  inner.end('hello')
  await turn()
  t.equal((await ask(source)).text, 'hello')
})

test('ends with the error of a duplex that emits no close, as one of readable-stream 2', async (t) => {
  const duplex = new PassThrough({ emitClose: false })
  const read = ask(duplexOf(duplex).source)
  duplex.destroy(new Error('the cable was cut'))
  t.match(String((await soon(read)).end), /the cable was cut/)
})

test('does not reset a peer that still writes after both directions have ended here', async (t) => {
  const { peer, socket, ours } = await connected(t)
  pull(pull.values(['last words']), ours.sink)
  ours.source(true, () => {})
  await once(socket, 'finish')
  for (let i = 0; i < 5; i += 1) {
    peer.write('acknowledgement')
    await turn()
  }
  t.notOk(peer.destroyed)
  peer.end()
  t.equal(Buffer.concat(await soon(peer.toArray()) as Buffer[]).toString(), 'last words')
  await closed(socket)
})
