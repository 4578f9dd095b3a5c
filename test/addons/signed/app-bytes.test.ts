/**
 * Tests `signBytes` and `verifyBytes`, and that their signatures are valid for nothing else.
 */
import test from 'tape'
import { createPublicKey, verify } from 'node:crypto'
import { inspect } from 'node:util'
import { createStore } from '../../../index.js'
import { createKeys, identityOf, signBytes, signed, verifyBytes, type Keys } from '../../../addons/entries/signed.js'
import { codeOf } from '../../support/thrown.js'
import { signers } from './curve.js'
import { ann, bob, link } from './hosts.js'

const prefix = 'pull-gossip bytes of an application 1\n'
const login = { net: 'club', purpose: 'login', bytes: Buffer.from('challenge') }
const loginText = `${prefix}4:club,5:login,challenge`

const inBase64url = (signature: string): string => Buffer.from(signature, 'base64').toString('base64url')
const rejectionOf = (call: Promise<unknown>): Promise<unknown> => call.catch((error: unknown) => error)

/** Whether Ann signed exactly this text, according to `node:crypto`. */
function hasAnnSigned(text: string | Buffer, signature: string): boolean {
  const x = Buffer.from(ann.keys.secretKey.subarray(32)).toString('base64url')
  const key = createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' })
  return verify(null, Buffer.from(text), key, Buffer.from(signature, 'base64url'))
}

test('verifies a signature when the keys are of ssb-keys, hyperswarm or WebCrypto', async (t) => {
  const webKeys = [true, false].map((isExtractable) => crypto.subtle.generateKey('Ed25519', isExtractable, ['sign', 'verify']))
  for (const keys of [await createKeys(), ann.keys, ...await Promise.all(webKeys) as Keys[]]) {
    const { identity } = await signed({ keys, follow: [] })
    t.ok(await verifyBytes({ ...login, identity, signature: await signBytes({ ...login, keys }) }))
  }
})

test('signs the text of the specification when the names and the bytes are not ASCII', async (t) => {
  const bytes = Uint8Array.of(9, 0, 255, 9).subarray(1, 3)
  const signature = await signBytes({ keys: ann.keys, net: 'café', purpose: '🔑', bytes })
  t.match(signature, /^[\w-]{86}$/)
  t.ok(hasAnnSigned(Buffer.concat([Buffer.from(`${prefix}5:café,4:🔑,`), bytes]), signature))
})

test('answers false when any field differs, or a boundary between fields moves', async (t) => {
  const given = { net: 'a,1:b', purpose: 'c', bytes: Buffer.from('1:d,') }
  const proof = { ...given, identity: ann.id, signature: await signBytes({ ...given, keys: ann.keys }) }
  const changes = [
    {},
    { identity: bob.id },
    { net: 'other' },
    { purpose: 'other' },
    { bytes: Buffer.from('1:d') },
    { net: 'a', purpose: 'b', bytes: Buffer.from('1:c,1:d,') },
    { purpose: 'c,1:d', bytes: Buffer.alloc(0) }
  ]
  const verdicts = await Promise.all(changes.map((change) => verifyBytes({ ...proof, ...change })))
  t.deepEqual(verdicts, changes.map((_, i) => i === 0))
})

test('answers false when a stranger sends a malformed identity or signature', async (t) => {
  const signature = await signBytes({ ...login, keys: ann.keys })
  const otherSpelling = signature.slice(0, -1) + String.fromCharCode(signature.charCodeAt(85) + 1)
  const noPoint = identityOf(Uint8Array.of(2, ...new Uint8Array(31)))
  const junk = [undefined, null, 7, {}, '', '%'.repeat(86)]
  const claims = [
    ...[...junk, [ann.id], `${ann.id}/phone`, `${ann.id}\n`, noPoint].map((identity) => ({ identity, signature })),
    ...[...junk, [signature], `${signature}==`, `${signature}\n`, otherSpelling].map((one) => ({
      identity: ann.id,
      signature: one
    }))
  ]
  for (const claim of claims) t.equal(await verifyBytes({ ...login, ...claim }), false)
})

test('judges a crafted signature as a signed store does when its key or its R is weak', async (t) => {
  for (const [what, [isValid, sign]] of Object.entries(signers)) {
    const { identity, signature } = sign(loginText)
    t.equal(await verifyBytes({ ...login, identity, signature: inBase64url(signature) }), isValid, what)
  }
})

test('uses the bytes as they were at the call when the caller reuses its buffer', async (t) => {
  const [toSign, toVerify] = [Buffer.from(login.bytes), Buffer.from(login.bytes)]
  const signing = signBytes({ ...login, keys: ann.keys, bytes: toSign })
  toSign.fill(0)
  const verifying = verifyBytes({ ...login, identity: ann.id, signature: await signing, bytes: toVerify })
  toVerify.fill(0)
  t.ok(hasAnnSigned(loginText, await signing))
  t.ok(await verifying)
})

test('rejects with ERR_OPTION when the caller passes a wrong net, purpose, bytes or keys', async (t) => {
  const names = [undefined, '', 7, 'x'.repeat(65), 'cut \ud83d']
  const mistakes = [
    ...names.flatMap((name) => [{ net: name }, { purpose: name }]),
    { bytes: 'text' },
    { bytes: [1] },
    { use: 'x' }
  ]
  for (const mistake of mistakes as object[]) {
    t.equal(codeOf(await rejectionOf(signBytes({ ...login, keys: ann.keys, ...mistake }))), 'ERR_OPTION')
    t.equal(codeOf(await rejectionOf(verifyBytes({ ...login, identity: '', signature: '', ...mistake }))), 'ERR_OPTION')
  }
  t.ok(await signBytes({ ...login, keys: ann.keys, net: 'x'.repeat(64), purpose: 'x'.repeat(64) }))
  const secretKey = Buffer.concat([ann.keys.secretKey.subarray(0, 32), bob.keys.secretKey.subarray(32)])
  t.match(inspect(await rejectionOf(signBytes({ ...login, keys: { secretKey } }))), /keys are damaged/)
})

test('keeps seals and hello proofs apart from app bytes when a peer chooses the names', async (t) => {
  const net = `${prefix}1:a,1:b,`
  const me = await signed({ keys: ann.keys, follow: 'all' })
  const made: { text: string; signature: string }[] = []
  const cryptography = me['cryptography']
  const sign = cryptography.sign.bind(cryptography)
  cryptography.sign = (text, done) => sign(text, (signature) => {
    made.push({ text, signature: inBase64url(signature) })
    done(signature)
  })
  const store = createStore({ signed: me, net })
  const peer = createStore({ signed: await signed({ keys: bob.keys, follow: 'all' }), net })
  link(store, peer)
  store.register(loginText.replace('\n', ' ')).write(loginText)
  await store.settled()
  await Promise.all([store.close(), peer.close()])

  t.deepEqual([...new Set(made.map(({ text }) => /hello|seal/.exec(text)?.[0]))].sort(), ['hello', 'seal'])
  for (const { text, signature } of made) {
    t.ok(hasAnnSigned(text, signature))
    t.match(text, /^(19:pull-gossip hello 1,|pull-gossip seal 1\n)/, 'it differs from the prefix before any chosen byte')
    for (const bytes of [text, text.slice(text.indexOf(net) + net.length)].map((one) => Buffer.from(one))) {
      t.notOk(await verifyBytes({ identity: ann.id, net: 'a', purpose: 'b', bytes, signature }))
      t.notOk(hasAnnSigned(text, await signBytes({ keys: ann.keys, net: 'a', purpose: 'b', bytes })))
    }
  }
})

test('signs no Scuttlebutt message when the bytes are one, or are its HMAC', async (t) => {
  const message = JSON.stringify({ previous: null, author: ann.id, sequence: 1, content: { type: 'post' } }, null, 2)
  for (const bytes of [Buffer.from(message), Buffer.alloc(32, 1), Buffer.alloc(96, 1)]) {
    t.notOk(hasAnnSigned(bytes, await signBytes({ ...login, keys: ann.keys, bytes })))
  }
})
