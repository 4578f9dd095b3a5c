/**
 * Tests the pull-stream protocol and backpressure over each transport, and stale Unix sockets.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import pull from 'pull-stream'
import test from 'tape'
import { WebSocket } from 'ws'
import { unix, type Connection } from '../../../addons/entries/node.js'
import { scratchFolder } from '../../support/scratch.js'
import { duplexFaults, type DuplexSubject } from '../../../addons/entries/sim.js'
import { duplexOf } from '../../../addons/transports/websocket.js'
import { carriers } from '../../support/carriers.js'
import { served } from '../../support/chromium.js'
import { deadlineMs } from '../../support/deadline.js'
import { deferred } from '../../support/loopback.js'
import { until } from '../../support/nodes.js'
import { codeOf } from '../../support/stores.js'
import { slow } from '../../support/slow.js'
import { unixSockets } from '../../support/platform.js'

for (const [scheme, { listen, of, skip = false }] of Object.entries(carriers)) {
  test(`follows the pull-stream protocol over ${scheme}://`, { ...slow, skip }, async (t) => {
    const bytes = new Uint8Array(1)
    let accept: (far: Connection) => void = () => {}
    const listener = await of('left').listen(listen(), (far) => accept(far))
    t.teardown(() => listener.close())
    const transport = of('right')
    const make = async (): Promise<DuplexSubject> => {
      const accepted = new Promise<Connection>((resolve) => {
        accept = resolve
      })
      const near = await transport.connect(listener.uri, AbortSignal.timeout(deadlineMs))
      const far = await accepted
      // The peer sends nothing, and reads everything.
      far.sink((abort, cb) => {
        if (abort) cb(abort)
      })
      pull(far.source, pull.drain(() => {}, () => {}))
      return {
        duplex: near,
        settle: () =>
          new Promise((resolve) => {
            setImmediate(resolve)
          }),
        close: () => {
          for (const one of [near, far]) one.destroy()
        }
      }
    }
    t.deepEqual(await duplexFaults(make, { halfOpen: true, item: () => bytes, items: 100_000 }), [])
  })
}

test('applies backpressure when a WebSocket is not read', async (t) => {
  const accepted = deferred<WebSocket>()
  const near = duplexOf(new WebSocket(`ws://127.0.0.1:${await served(t, {}, accepted.resolve)}`))
  const far = duplexOf(await accepted.promise)
  let written = 0
  near.sink((abort, cb) => {
    if (abort) return cb(abort)
    written += 1
    setImmediate(() => cb(null, new Uint8Array(65_536)))
  })
  let before = -1
  await until('the writer waits', () => {
    const isStill = before === written && written > 0
    before = written
    return isStill
  })
  t.ok(written < 1_000, `${written} × 64 KiB were taken`)
  far.destroy()
})

test('replaces the Unix socket of a dead host, but neither a live socket nor another file', unixSockets, async (t) => {
  const folder = scratchFolder()
  const [path, file] = [join(folder, 'a.sock'), join(folder, 'file')]
  const { signal } = new AbortController()
  // Node removes a socket on close, so only a killed process leaves one.
  const script = `require('net').createServer().listen(${JSON.stringify(path)}, () => process.kill(process.pid, 'SIGKILL'))`
  const { spawnSync } = await import('node:child_process')
  t.equal(spawnSync(process.execPath, ['-e', script]).signal, 'SIGKILL')
  const listener = await unix().listen(`unix://${path}`, (connection) => connection.destroy())
  t.equal(codeOf(await unix().listen(`unix://${path}`, () => {}).catch((error: unknown) => error)), 'ERR_OPTION')
  ;(await unix().connect(`unix://${path}`, signal)).destroy()
  writeFileSync(file, 'mine')
  t.equal(codeOf(await unix().listen(`unix://${file}`, () => {}).catch((error: unknown) => error)), 'ERR_OPTION')
  listener.close()
  for (const uri of ['unix://a.sock', `unix:///${'a'.repeat(103)}`]) t.throws(() => unix().check?.(uri), /ERR_OPTION/, uri)
  unix().check?.(`unix:///${'a'.repeat(102)}`)
})
