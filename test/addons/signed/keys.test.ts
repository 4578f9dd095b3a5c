/**
 * Tests keys in all their forms, and both platforms against published vectors.
 */
import test, { type Test } from 'tape'
import { inspect } from 'node:util'
import { createStore } from '../../../index.js'
import type { Cryptography } from '../../../lib/protocol/signed/cryptography.js'
import { createKeys, identityOf, publicKeyOf, signBytes, signed, verifyBytes, type Keys } from '../../../addons/entries/signed.js'
import { readKeys, type ReadKeys } from '../../../addons/signed/keys.js'
import { nodeCryptography } from '../../../addons/signed/node-crypto.js'
import { webCryptography } from '../../../addons/signed/web-crypto.js'
import { defineGlobals } from '../journal/page-storage.js'
import { codeOf, thrown } from '../../support/thrown.js'
import { ann, bob, link, net, person, personFrom } from './hosts.js'
import { slow } from '../../support/slow.js'

/** Tests 1 and 2 of RFC 8032, section 7.1: secret, public key, message, signature. */
const vectors = [[
  '9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60',
  'd75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a',
  '',
  'e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e065224901555fb8821590a33bacc61e39701cf9b46bd25bf5f0595bbe24655141438e7a100b'
], [
  '4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb',
  '3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c',
  'r',
  '92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da085ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aeeb00d291612bb0c00'
]] as const

const platforms = {
  'node:crypto': async ({ secret }: ReadKeys) => nodeCryptography(secret as Uint8Array) as Cryptography,
  WebCrypto: (keys: ReadKeys) => webCryptography(keys, (error) => void Promise.reject(error))
}

for (const [name, platformOf] of Object.entries(platforms)) {
  test(`signs and verifies the vectors of RFC 8032 when it uses ${name}`, async (t) => {
    for (const [seed, open, text, hex] of vectors) {
      const { identity, secret } = await readKeys({ secretKey: Buffer.from(seed + open, 'hex') })
      const platform = await platformOf({ identity, secret })
      const signature = Buffer.from(hex, 'hex').toString('base64')
      t.equal(await new Promise((done) => platform.sign(text, done)), signature)
      const noPoint = identityOf(Uint8Array.of(2, ...new Uint8Array(31)))
      const cases = [[identity, text], [identity, `${text}x`], [ann.id, text], [noPoint, text]] as const
      const verdicts = cases.map(([id, one]) => new Promise((done) => platform.verify(id, one, signature, done)))
      t.deepEqual(await Promise.all(verdicts), [true, false, false, false])
      t.deepEqual(await new Promise((done) => platform.hash(['abc'], done)), ['ungWv48Bz+pBQUDeXa4iI7'], 'FIPS 180')
    }
  })
}

async function webKeys(isExtractable: boolean): Promise<Keys> {
  return await crypto.subtle.generateKey('Ed25519', isExtractable, ['sign', 'verify']) as Keys
}

/** The id that ssb-keys gives to a feed of another format. */
function uriOf(id: string): string {
  return `ssb:feed/buttwoo-v1/${id.slice(1, 45).replaceAll('+', '-').replaceAll('/', '_')}`
}

test('replicates and exports when the keys are of ssb-keys, hyperswarm or WebCrypto', slow, async (t) => {
  const made = JSON.parse(JSON.stringify(await createKeys())) as Awaited<ReturnType<typeof createKeys>>
  const all = await Promise.all(
    [made, ann.keys, await webKeys(true), await webKeys(false)].map((keys) => signed({ keys, follow: 'all' }))
  )
  t.deepEqual([all[0]?.identity, `@${made.public}`, all[1]?.identity], [made.id, made.id, ann.id])
  const stores = all.map((me) => createStore({ signed: me, net }))
  const hidden = stores.at(-1) as (typeof stores)[number]
  for (const store of stores) {
    for (let i = 0; i < 100; i += 1) store.counter(`n${i}`).increment()
    if (store !== hidden) link(store, hidden)
  }
  await Promise.all(stores.map(async (store) => {
    for await (const value of store.counter('n99').changes()) if (value === 4) break
  }))
  t.deepEqual(stores.map((store) => store.statistics().refused), [0, 0, 0, 0])
  hidden.register('late').write('unsealed')
  let text = ''
  await hidden.exportTo({ write: (chunk, done) => done(void (text += chunk)), end: (done) => done() })
  const copy = createStore({ signed: await signed({ keys: await webKeys(false), follow: 'all' }), net })
  t.deepEqual([(await copy.importFrom(text)).kept, copy.register('late').value], [401, 'unsealed'])
  await Promise.all(stores.map((store) => store.close()))
})

test('rejects with ERR_OPTION, and shows no secret, when keys or options are wrong', async (t) => {
  const good = await createKeys()
  const mixed = Buffer.concat([ann.keys.secretKey.subarray(0, 32), bob.keys.secretKey.subarray(32)])
  const pairs = await Promise.all([webKeys(false), webKeys(false)]) as unknown as Record<string, unknown>[]
  const keys = [
    undefined,
    good.private,
    createKeys(),
    { private: good.private.slice(4) },
    { ...good, id: ann.id },
    { ...good, id: uriOf(ann.id) },
    { secretKey: mixed },
    { secretKey: mixed.subarray(32) },
    { ...pairs[0], publicKey: pairs[1]?.['publicKey'] }
  ]
  const wrong = [
    ...keys.map((one) => ({ keys: one })),
    ...[undefined, ann.id, ['bob'], [ann.id.replace(/.=/, 'B=')]].map((follow) => ({ follow })),
    ...['', 'elevenbytes', 'a~b', 7].map((device) => ({ device })),
    { follows: [] }
  ]
  for (const more of wrong) {
    const error = await signed({ keys: good, follow: [], ...more } as never).catch((thrownError: unknown) => thrownError)
    t.deepEqual([codeOf(error), inspect(error).includes(good.private.slice(4, 24))], ['ERR_OPTION', false])
  }
  const me = await signed({ keys: good, follow: new Set([ann.id]), device: 'ten bytes.' })
  t.equal(createStore({ signed: me, net }).host, `${good.id}/ten bytes.`)
})

test('finds the identity when it gets a host, an author or a public key', (t) => {
  for (const given of [ann.id, `${ann.id}/phone`, `${ann.id}/phone~1`, ann.keys.secretKey.subarray(32)])
    t.equal(identityOf(given), ann.id)
  for (const given of ['alpha', `${ann.id}x`, new Uint8Array(64), null])
    t.equal(thrown(() => identityOf(given as never)), 'ERR_OPTION')
  t.end()
})

test('takes keys when their id is a URI, or has a form that does not show the key', async (t) => {
  const { id: identity, keys } = ['a', 'b', 'c', 'd', 'e'].map(person).find(({ id }) => /\+.*\/|\/.*\+/.test(id)) ?? ann
  const digits = identity.slice(1, 45)
  for (const id of [uriOf(identity), `ssb:feed:ed25519:${encodeURIComponent(digits)}`, `@${digits}.bbfeed-v1`, 'Ann', 7, null])
    t.equal((await signed({ keys: { ...keys, id } as typeof keys, follow: [] })).identity, identity, String(id))
})

/** Replaces some calls of WebCrypto until the test ends. */
function replaceInSubtle(t: Test, calls: object): void {
  Object.assign(crypto.subtle, calls)
  t.teardown(() => {
    for (const name of Object.keys(calls)) Reflect.deleteProperty(crypto.subtle, name)
  })
}

test('makes keys when WebCrypto fails now and then, as in WebKit on Linux, and gives up when it always fails', async (t) => {
  const generateKey = crypto.subtle.generateKey.bind(crypto.subtle)
  let failuresLeft = 3
  replaceInSubtle(t, {
    generateKey: (...args: Parameters<typeof generateKey>) => {
      failuresLeft -= 1
      return failuresLeft >= 0 ? Promise.reject(new Error('OperationError')) : generateKey(...args)
    }
  })
  const keys = await createKeys()
  t.equal((await signed({ keys, follow: [] })).identity, keys.id)
  failuresLeft = Infinity
  t.equal(await createKeys().catch(codeOf), 'ERR_OPTION')
})

test('signs when WebCrypto refuses a secret as PKCS #8, as WebKit on Linux does if it begins with a zero byte', async (t) => {
  const importKey = crypto.subtle.importKey.bind(crypto.subtle)
  replaceInSubtle(t, {
    importKey: (...args: Parameters<typeof importKey>) =>
      args[0] === 'pkcs8' ? Promise.reject(new Error('DataError')) : importKey(...args)
  })
  const { id, keys } = personFrom(new Uint8Array(32).fill(255, 1))
  const text = { net, purpose: 'login', bytes: Uint8Array.of(1) }
  t.true(await verifyBytes({ ...text, identity: id, signature: await signBytes({ ...text, keys }) }))
})

test('names the polyfill when crypto or crypto.subtle is missing, as in React Native', async (t) => {
  const before = crypto
  defineGlobals(t, { crypto: undefined })
  t.throws(() => createStore({ host: 'phone' }), /ERR_OPTION.*react-native-get-random-values/)
  for (const crypto of [undefined, { getRandomValues: before.getRandomValues.bind(before) }]) {
    Object.assign(globalThis, { crypto })
    t.match(await createKeys().then(() => '', String), /ERR_OPTION.*polyfill of crypto\.subtle/)
  }
  await createStore({ host: 'phone' }).close()
})

test('returns the public key of an identity, and refuses other text', async (t) => {
  t.deepEqual([...publicKeyOf(ann.id)], [...ann.keys.secretKey.subarray(32)])
  t.equal(thrown(() => publicKeyOf(`${ann.id}/phone` as never)), 'ERR_OPTION')
})
