/**
 * Tests that a host understands the sessions in test/golden that compare long vectors.
 */
import test from 'tape'
import { limits } from '../../../../lib/base/limits.js'
import { parse } from '../../../../lib/protocol/wire/parse.js'
import { framesOf } from '../../../addons/signed/golden-sessions.js'
import type { Message } from '../../../sim/link.js'
import { crowdedPair, keysIn, pairWithNews } from '../../../sim/sketch-stories.js'

function messagesOf(session: string, host: string): Message[] {
  return framesOf(session).flatMap(({ from, frame }) => (from === host ? [frame as Message].flat() : []))
}

for (const [name, other] of [['a', 'b'], ['b', 'a']] as const) {
  test(`sends the symbols and changes of ${name} when a peer sends the golden sketch of ${other}`, (t) => {
    const { world, [name]: host } = pairWithNews()
    const probe = world.probe(host)
    const heard = [...probe.hear(), ...messagesOf('sketch', other).flatMap((message) => probe.say(message).hear())]
    const isCompared = (message: Message): boolean => 'sums' in message || 'c' in message
    t.deepEqual(heard.filter(isCompared), messagesOf('sketch', name).filter(isCompared))
    t.deepEqual([host.read('y'), probe.session.synced, probe.session.peer?.lag], [8, true, 0])
    t.end()
  })
}

test('parses every golden frame of hosts that compare their vectors in parts', (t) => {
  const types = framesOf('parts').flatMap(({ frame }) => parse(frame, limits).map(({ type }) => type))
  t.deepEqual([...new Set(types)], ['hello', 'have', 'change', 'ping'])
  t.end()
})

test('offers no parts, sends its whole vector and takes the change when the golden peer offers parts', (t) => {
  const { world, b } = crowdedPair()
  const probe = world.probe(b)
  const [hello] = probe.hear()
  // That peer sends its sums only if both hellos offer parts.
  const [offer, , ...rest] = messagesOf('parts', 'a')
  t.deepEqual([hello?.['x'], hello?.['f']], [messagesOf('parts', 'b')[0]?.['x'], ['sketch']])
  t.equal(keysIn(probe.say(offer).hear()).length, 300)
  probe.say(...rest).hear()
  t.deepEqual([b.read('y'), probe.session.state], [1, 'open'])
  t.end()
})
