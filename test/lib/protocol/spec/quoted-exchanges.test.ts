/**
 * Tests that each page of the specification begins with an exchange that is really in test/golden,
 * and that today's hosts understand the sessions that were recorded for those pages.
 */
import { readFileSync } from 'node:fs'
import test from 'tape'
import { parseRequest } from '../../../../addons/client/server/parse-requests.js'
import { limits } from '../../../../lib/base/limits.js'
import { parseAll } from '../../../../lib/protocol/wire/parse-optional.js'
import { parseMessage } from '../../../../addons/rooms/wire/messages.js'
import { manual, root } from '../../../docs/pages.js'

/** A line of a session, or a single frame of v1.ndjson, which has no sender. */
type Line = { from?: string; text?: string; frame?: string }
type Sent = { from: string; text: string }

function sentIn(path: string): Sent[] {
  return readFileSync(root + path, 'utf8').trimEnd().split('\n').map((line) => {
    const { from = '', text, frame = '' } = JSON.parse(line) as Line
    return { from, text: text ?? frame }
  })
}

/** A `…` in a quoted frame stands for more characters of the same string. */
function isShortFor(quoted: string, text: string): boolean {
  const pieces = quoted.split('…').map((piece) => piece.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&'))
  return new RegExp(`^${pieces.join('[^"]+')}$`).test(text)
}

/** Whether one host has sent the lines with `>`, and its peer those with `<`, each in that order. */
function isQuoteOf(block: string, sent: readonly Sent[]): boolean {
  const quoted = block.trimEnd().split('\n')
  return [...new Set(sent.map(({ from }) => from))].some((host) => {
    const next = new Map([['>', 0], ['<', 0]])
    return quoted.every((line) => {
      const arrow = line.slice(0, 1)
      const at = sent.findIndex(({ from, text }, i) => {
        return i >= (next.get(arrow) ?? Infinity) && (from === host) === (arrow === '>') && isShortFor(line.slice(2), text)
      })
      next.set(arrow, at + 1)
      return at >= 0
    })
  })
}

test('begins each page of the specification with frames from the golden file that it names', (t) => {
  const pages = manual.filter(({ path }) => path.startsWith('spec/'))
  t.ok(pages.length > 1)
  for (const { path, text, blocks: [first] } of pages) {
    const file = /\(`(test\/golden\/[^`]+)`\)\n\n```/.exec(text)?.[1]
    t.ok(file !== undefined && first !== undefined && isQuoteOf(first.text, sentIn(file)), path)
  }
  t.end()
})

test('takes no altered, reordered or misattributed frame for a quote', (t) => {
  const sent = [{ from: 'a', text: '{"x":"abc"}' }, { from: 'b', text: '{"y":1}' }, { from: 'a', text: '{"z":2}' }]
  t.ok(isQuoteOf('> {"x":"a…"}\n< {"y":1}\n> {"z":2}', sent))
  for (const block of ['> {"x":"b…"}', '> {"z":2}\n> {"x":"abc"}', '> {"x":"abc"}\n> {"y":1}'])
    t.notOk(isQuoteOf(block, sent), block)
  t.end()
})

test('understands every message of the recorded sessions of hosts and rooms', (t) => {
  const isKnown = (frame: { $?: unknown }): boolean => {
    if (frame.$ === undefined) return parseAll(frame, limits).every(({ type }) => type !== 'unknown')
    return typeof frame.$ === 'number' || parseMessage(frame.$) !== null
  }
  for (const name of ['events', 'holding-back', 'mesh', 'timelines', 'private-group', 'rooms-session']) {
    const sent = sentIn(`test/golden/${name}.ndjson`)
    t.deepEqual(sent.filter(({ text }) => !isKnown(JSON.parse(text) as object)), [], name)
  }
  t.end()
})

test('accepts every request of the recorded client', (t) => {
  for (const { from, text } of sentIn('test/golden/client.ndjson'))
    if (from === 'client') t.doesNotThrow(() => parseRequest(JSON.parse(text)), text)
  t.end()
})
