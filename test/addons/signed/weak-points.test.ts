/**
 * Tests that a host judges crafted signatures as the protocol says, whatever its platform would do.
 */
import test from 'tape'
import type { Cryptography } from '../../../lib/protocol/signed/cryptography.js'
import { isWeak } from '../../../lib/protocol/signed/weak-curve-points.js'
import { isIdentity, type Identity } from '../../../addons/entries/signed.js'
import { Clock } from '../../support/clock.js'
import { FakePeer } from '../../support/stores.js'
import { bounds, crafted, signers, smallEncodings, type Crafted } from './curve.js'
import { ann, bob, eve, give, hashOf, hostOf, net, refusalsOf, seal, type Sealed } from './hosts.js'

const { key, order, prime } = bounds
const isWeakAs = (...numbers: Parameters<typeof crafted>): boolean => {
  const { identity, signature } = crafted(...numbers)
  return isWeak(identity, signature)
}

/** A count of the signer's identity, with a crafted signature. */
function countBy(sign: (text: string) => Crafted): Sealed {
  const message = seal(eve, `${sign('').identity}/a~1`, 'counter', [{ seq: 1, name: 'n', body: 1 }])
  const [, hashes] = message.z as [string, string]
  return { ...message, z: [sign(`pull-gossip seal 1\n4:${net},${hashes}`).signature, hashes] }
}

/** A host whose platform takes every signature. */
function credulousHost(clock: Clock) {
  const host = hostOf(clock, bob)
  const cryptography: Cryptography = host.me['cryptography']
  cryptography.verify = (_identity, _text, _signature, done) => done(true)
  return host
}

test('refuses a key or an R when it is any encoding of a point of small order', (t) => {
  t.equal(smallEncodings.length, 14)
  t.deepEqual(smallEncodings.filter((point) => !isWeakAs(point, key, 1n) || !isWeakAs(key, point, 1n)), [])
  t.end()
})

test('refuses y when it reaches the prime, and S when it reaches the order', (t) => {
  t.deepEqual([prime - 2n, prime + 2n, 2n ** 256n - 1n].map((y) => isWeakAs(y, key, 1n)), [false, true, true])
  t.deepEqual([order - 1n, order, 2n ** 255n].map((s) => isWeakAs(key, key, s)), [false, true, true])
  t.end()
})

for (const [what, [isValid, sign]] of Object.entries(signers)) {
  test(`${isValid ? 'takes' : 'refuses'} a change when its seal has ${what}`, (t) => {
    const clock = new Clock()
    const host = hostOf(clock, bob)
    const refused = refusalsOf(host)
    give(clock, host, [countBy(sign)])
    t.deepEqual([host.counter('n').value, refused], isValid ? [1, {}] : [0, { signature: 1 }])
    t.end()
  })
}

test('ends the session when the proof has a point of small order, although the platform takes it', (t) => {
  const byes = [crafted(key, key, 1n), crafted(1n, key, 1n), crafted(key, 1n, 1n)].map(({ identity, signature }) => {
    const clock = new Clock()
    const peer = new FakePeer(credulousHost(clock).createStream())
    peer.say({ v: 1, h: `${identity}/a`, i: '1', net, x: '-', f: ['signed'], nonce: '0'.repeat(32) })
    clock.run(1)
    peer.say({ proof: [], sig: signature, follows: 0 })
    clock.run(1)
    return peer.heard.find((frame) => 'b' in frame)?.b ?? null
  })
  t.deepEqual(byes, [null, 'key', 'key'])
  t.end()
})

test('refuses a line of an import when it has a point of small order, although the platform takes it', async (t) => {
  const { signing } = credulousHost(new Clock()).replica
  const verdictOn = async ({ identity, signature }: Crafted) => {
    const author = `${identity}/a~1`
    const z = [signature, hashOf(JSON.stringify([author, 1, 'counter', 'n', '', null, 1]))]
    return signing?.lines.verify(author, 'counter', z, { seq: 1, text: 'n', part: '', expire: null, body: 1 })
  }
  const verdicts = await Promise.all([crafted(key, key, 1n), crafted(1n, key, 1n), crafted(key, 1n, 1n)].map(verdictOn))
  t.deepEqual(verdicts.map((verdict) => verdict === 'signature'), [false, true, true])
})

test('tells an identity from other values when asked with isIdentity', (t) => {
  const lookalike = ann.id.replace(/.=/, 'B=') as Identity
  const others = [`${ann.id}/phone`, ` ${ann.id}`, `${ann.id}\n`, ann.id.slice(1), lookalike, [ann.id], null]
  t.deepEqual([isIdentity(ann.id), others.filter(isIdentity)], [true, []])
  t.end()
})
