/**
 * `pull-gossip decode` reads captures as capture tools leave them.
 */
import { readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import test from 'tape'
import { run } from '../support/built.js'

const lines = readFileSync(new URL('../golden/session-1.ndjson', import.meta.url), 'utf8').trim().split('\n')
const frames = lines.map((line) => JSON.parse(line) as { from: string; text: string }).filter(({ from }) => from === 'α').map((
  { text }
) => text)
const capture = Buffer.from(frames.map((frame) => `${frame}\n\n`).join(''))

/** With a line end after each packet, as tcpflow -C writes it. */
function inPackets(bytes: Buffer, size: number): Buffer {
  return Buffer.concat(
    Array.from(
      { length: Math.ceil(bytes.length / size) },
      (_, i) => [bytes.subarray(i * size, (i + 1) * size), Buffer.from('\n')]
    ).flat()
  )
}

test('ignores line ends that a capture tool adds at any position', async (t) => {
  const clean = await run(['decode'], { input: capture })
  t.equal(clean.code, 0)
  t.equal(clean.out.split('\n').filter((line) => /^ +1  hello/.test(line)).length, 1)
  for (const size of [7, 100, 1_000])
    t.deepEqual(await run(['decode'], { input: inPackets(capture, size) }), clean, `packets of ${size} bytes`)
})

test('reads a capture in any saved form, and refuses other encodings', async (t) => {
  const clean = await run(['decode'], { input: capture })
  const ofWindows = String(capture).replaceAll('\n', '\r\n')
  for (
    const [how, input] of [
      ['by an editor', `\ufeff${ofWindows}`],
      ['by PowerShell 5', Buffer.from(`\ufeff${ofWindows}`, 'utf16le')]
    ] as const
  ) t.deepEqual(await run(['decode'], { input }), clean, how)
  const { code, out, err } = await run(['decode'], { input: Buffer.from('{"v":1,"h":"Zoë","i":"1","x":"0"}\n\n', 'latin1') })
  t.deepEqual([code, out], [2, ''])
  t.match(err, /UTF-8/)
})

test('a capture may begin and end within a frame', async (t) => {
  const { code, out, err } = await run(['decode'], { input: capture.subarray(20, capture.length - 10) })
  t.equal(code, 0)
  t.match(err, /frame 1 is left out: the capture begins within it\n.*frame \d+ is left out: the capture ends within it/)
  t.match(out, /change  .*counter minutes/)
})

test('reads a compressed capture, and reports truncation and unknown compression', async (t) => {
  const clean = await run(['decode'], { input: capture })
  t.deepEqual(await run(['decode'], { input: gzipSync(capture) }), clean)
  const cut = await run(['decode'], { input: gzipSync(capture).subarray(0, -60) })
  t.equal(cut.code, 2)
  t.ok(cut.out.length > 100 && clean.out.startsWith(cut.out), 'what comes before is printed')
  t.match(
    cut.err,
    /^pull-gossip: this cannot be unpacked to its end: unexpected end of file\..*\n$/
  )
  const { code, err } = await run(['decode'], { input: Buffer.from('fd377a580000', 'hex') })
  t.equal(code, 2)
  t.match(err, /compressed with xz; .*`xzcat FILE \| pull-gossip …`/)
})

test('refuses input that is not a capture', async (t) => {
  for (const input of ['hello\n', Buffer.alloc(3_000_000, 'x')]) {
    const { code, err } = await run(['decode'], { input })
    t.equal(code, 2)
    t.match(err, /not a capture of a connection between hosts/)
  }
})
