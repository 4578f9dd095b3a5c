/**
 * Tests the example of a seal in spec/signed-stores.md, and the details beside it, against a store.
 */
import test from 'tape'
import { readFileSync } from 'node:fs'
import { Clock } from '../../support/clock.js'
import { FakePeer } from '../../support/stores.js'
import { ann, bob, eve, give, Hand, hashOf, hostOf, personFrom, record, refusalsOf, seal, signature } from './hosts.js'

const page = readFileSync(new URL('../../../spec/signed-stores.md', import.meta.url), 'utf8').split('\n')
const at = page.indexOf('pull-gossip seal 1')
const [text = '', label = '', hashes = '', message = ''] = page.slice(at - 1)
const writer = personFrom(Buffer.alloc(32, 1))

test('takes the message of the example, whose seal signs the texts of the example', (t) => {
  const clock = new Clock()
  const host = hostOf(clock, bob, { net: 'lab' })
  const peer = new FakePeer(host.createStream())
  const hello = { v: 1, h: `${writer.id}/pc`, i: '1', net: 'lab', x: '-', f: ['signed'], nonce: '0'.repeat(32) }
  peer.say(hello)
  clock.run(1)
  const joined = (fields: string[]): string => fields.map((field) => `${Buffer.byteLength(field)}:${field},`).join('')
  const fields = [hello, peer.heard[0] as typeof hello].flatMap((
    { h, i, x, f, nonce }
  ) => ['1', h, i, 'lab', x, joined(f), nonce])
  peer.say({ proof: [], follows: 0, sig: signature(writer, joined(['pull-gossip hello 1', ...fields])) })
  const parsed = JSON.parse(message) as { z: unknown }
  for (const frame of [{ follow: [], unfollow: [], all: true }, { a: {} }, [parsed]]) peer.say(frame)
  clock.run(1)
  t.deepEqual(host.register('x').value, { b: 1e21, 2: '\ud800é' })
  t.equal(hashes, `3:lab,${hashOf(text)}`)
  t.deepEqual(parsed.z, [signature(writer, `${label}\n${hashes}`), hashOf(text)])
  t.end()
})

test('hashes the short body of a counter when the frame has the long one', (t) => {
  const clock = new Clock()
  const host = hostOf(clock, bob)
  const refused = refusalsOf(host)
  const signedAs = (seq: number, body: unknown) => ({
    ...seal(eve, `${eve.id}/e~1`, 'counter', [{ seq, name: `n${seq}`, body }]),
    c: [[5, 0]]
  })
  give(clock, host, [signedAs(1, 5), signedAs(2, [5, 0])])
  t.deepEqual([host.counter('n1').value, host.counter('n2').value, refused], [5, 0, { signature: 1 }])
  t.end()
})

test('takes no follow message when it lacks one of its three fields', (t) => {
  const outcomes = ['follow', 'unfollow', 'all'].map((field) => {
    const clock = new Clock()
    const follow = Object.fromEntries(Object.entries({ follow: [], unfollow: [], all: true }).filter(([key]) => key !== field))
    const host = hostOf(clock, bob)
    return new Hand(clock, host, eve, { follow, vector: null }).bye ?? `${host.statistics().unknown} unknown`
  })
  t.deepEqual(outcomes, ['1 unknown', 'frame', 'frame'])
  t.end()
})

test('ignores a claim when its sender does not follow the author', (t) => {
  const held = [true, false].map((all) => {
    const clock = new Clock()
    const [a, b] = [hostOf(clock, ann), hostOf(clock, bob)]
    for (let i = 0; i < 3; i += 1) a.counter('n').increment()
    const author = a.replica.own.id
    new Hand(clock, b, eve, { follow: { follow: [], unfollow: [], all } }).send(...record(clock, a)).claim({ [author]: 3 })
    return b.replica.log.author(author)?.held.have
  })
  t.deepEqual(held, [3, 0])
  t.end()
})
