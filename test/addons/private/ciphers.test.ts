/**
 * The construction of boxes, with `node:crypto` and with WebCrypto.
 */
import { readFileSync } from 'node:fs'
import test from 'tape'
import { link, createStore, type Store } from '../../../index.js'
import { Boxes, type ClearFields } from '../../../addons/private/boxes.js'
import type { Cipher, CipherKeys } from '../../../addons/private/cipher.js'
import { openGroupWith } from '../../../addons/private/group.js'
import { openGroup, pubOptions } from '../../../addons/entries/private.js'
import { nodeCipher } from '../../../addons/private/node-cipher.js'
import { Secret } from '../../../addons/private/secret.js'
import { webCipher } from '../../../addons/private/web-cipher.js'
import { until } from '../../support/nodes.js'
import { slow } from '../../support/slow.js'
import { codeOf } from '../../support/thrown.js'
import { secretOf } from './groups.js'
import { wronglyOpened } from './many-boxes.js'
import { recomputed, vectorsIn } from './vectors.js'

const ciphers = { 'node:crypto': async (keys: CipherKeys) => nodeCipher(keys) as Cipher, 'WebCrypto': webCipher }
const vectors = vectorsIn(readFileSync(new URL('../../../spec/private-groups.md', import.meta.url), 'utf8'))

for (const [name, cipherOf] of Object.entries(ciphers)) {
  test(`gives the vectors of the protocol's page when it uses ${name}`, async (t) => {
    t.equal(vectors.split('\n\n').length, 4)
    t.equal(await recomputed(vectors, cipherOf), vectors)
  })

  test(`opens no box that was altered, cut or moved when it uses ${name}`, async (t) => {
    const boxesOf = async (word: string): Promise<Boxes> =>
      new Boxes(await cipherOf(await (await Secret.read(secretOf(word))).cipherKeys()))
    const [boxes, place] = [await boxesOf('family'), { author: 'ann~1', seq: 1, said: null }]
    const box = await boxes.seal(['counter', 'n', '', 1], place)
    const bytes = Buffer.from(box, 'base64')
    const flipped = Array.from(bytes, (byte, i) => Buffer.from(bytes.with(i, byte ^ 1)).toString('base64'))
    const cut = Array.from(bytes, (_, i) => bytes.subarray(0, i).toString('base64'))
    const places: ClearFields[] = [{ ...place, author: 'ann~2' }, { ...place, seq: 2 }, { ...place, said: 0 }]
    const opened = [
      ...await boxes.open([...flipped, ...cut, '€', box + box, 7].map((one) => ({ ...place, box: one }))),
      ...await boxes.open(places.map((other) => ({ ...other, box }))),
      ...await (await boxesOf('other')).open([{ ...place, box }])
    ]
    t.deepEqual(opened.filter((content) => content !== null), [])
    t.deepEqual(await boxes.open([{ ...place, box }]), [['counter', 'n', '', 1]])
  })
}

test('opens only the good boxes when WebCrypto gets many of all sizes at once', async (t) => {
  t.deepEqual(await wronglyOpened(webCipher), [])
})

test('makes no new buffers when WebCrypto opens short boxes', async (t) => {
  const cipher = await webCipher(await (await Secret.read(secretOf('family'))).cipherKeys())
  const buffers = new Set<unknown>()
  t.teardown(() => void Reflect.deleteProperty(crypto.subtle, 'decrypt'))
  Object.assign(crypto.subtle, {
    async decrypt({ iv, additionalData }: Record<'iv' | 'additionalData', Uint8Array>, _: unknown, data: Uint8Array) {
      for (const { buffer } of [iv, additionalData, data]) buffers.add(buffer)
      return new ArrayBuffer(0)
    }
  })
  for (let i = 0; i < 10; i += 1) await cipher.open(await cipher.seal('x'.repeat(i), `${i}`, 'seed'), `${i}`)
  t.equal(buffers.size, 2)
})

test('replicates in order when one member uses WebCrypto, also the last writes before close', slow, async (t) => {
  const group = await openGroup(secretOf('family'))
  const page = createStore({ host: 'page', group: await openGroupWith(secretOf('family'), webCipher) })
  const [server, pub] = [
    createStore({ host: 'server', group }),
    createStore({ host: 'pub', net: group.room, ...pubOptions(group.ticket) })
  ]
  for (const member of [page, server]) link(member, pub)
  const seen = (store: Store, value: number): Promise<unknown> =>
    until('the count has arrived', () => store.counter('n').value === value)
  for (let i = 0; i < 200; i += 1) {
    for (const member of [page, server]) member.counter('n').increment()
    await new Promise(setImmediate)
  }
  await Promise.all([seen(page, 400), seen(server, 400)])
  page.counter('n').increment()
  await Promise.all([page.close(), seen(server, 401)])
  t.equal(server.statistics().refused, 0)
  await Promise.all([server.close(), pub.close()])
})

test('answers the open read once when the stream is aborted while WebCrypto seals', async (t) => {
  let release = (): void => {}
  let onSeal = (): void => {}
  const sealing = new Promise<void>((resolve) => onSeal = resolve)
  const group = await openGroupWith(secretOf('family'), async (keys) => ({
    ...await webCipher(keys),
    seal: () => new Promise((resolve) => {
      release = () => resolve('late')
      onSeal()
    })
  }))
  const [page, pub] = [
    createStore({ host: 'page', group }),
    createStore({ host: 'pub', net: group.room, ...pubOptions(group.ticket) })
  ]
  const [ours, theirs] = [page.createStream(), pub.createStream()]
  const answers: unknown[] = []
  ours.sink(theirs.source)
  theirs.sink((abort, cb) => ours.source(abort, (end, frame) => {
    if (!abort) answers.push(end)
    cb(end, frame)
  }))
  page.counter('n').increment()
  await sealing
  const before = answers.length
  ours.source(true, () => {})
  release()
  await Promise.all([page.close(), pub.close()])
  t.deepEqual([answers.slice(before), pub.statistics().cells], [[true], 0])
})

test('ends the session with the error, and sends no change, when the cipher fails', async (t) => {
  const group = await openGroupWith(secretOf('family'), async (keys) => ({
    ...await webCipher(keys),
    seal: () => Promise.reject(new Error('no memory'))
  }))
  const [page, pub] = [
    createStore({ host: 'page', group }),
    createStore({ host: 'pub', net: group.room, ...pubOptions(group.ticket) })
  ]
  const failure = new Promise((resolve) => page.on('error', resolve))
  const bye = new Promise((resolve) => pub.on('disconnect', (_, error) => resolve(codeOf(error))))
  link(page, pub)
  page.counter('n').increment()
  t.deepEqual([String(await failure), await bye, pub.statistics().cells], ['Error: no memory', 'ERR_BYE', 0])
  await Promise.all([page.close(), pub.close()])
})

test('gives the same large box with both ciphers, and opens it', async (t) => {
  const keys = await (await Secret.read(secretOf('family'))).cipherKeys()
  const [node, web] = [await ciphers['node:crypto'](keys), await webCipher(keys)]
  for (const length of [8_175, 8_176, 8_177, 260_000]) {
    const clear = 'x'.repeat(length)
    const box = await web.seal(clear, 'place', 'seed')
    t.ok(box === await node.seal(clear, 'place', 'seed') && await web.open(box, 'place') === clear, `${length} bytes`)
  }
})

test('replicates with WebCrypto when a library has replaced the global Promise', async (t) => {
  const native = Promise
  t.teardown(() => void (globalThis.Promise = native))
  globalThis.Promise = class<Value> extends native<Value> {}
  const group = await openGroupWith(secretOf('family'), webCipher)
  const [ann, bob] = [createStore({ host: 'ann', group }), createStore({ host: 'bob', group })]
  link(ann, bob)
  ann.set('list').add('tea')
  await ann.settled()
  t.deepEqual(bob.set('list').values(), ['tea'])
  await Promise.all([ann.close(), bob.close()])
})
