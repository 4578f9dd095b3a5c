/**
 * Tests that object keys with an escape are read correctly. Only some versions of V8 misread them, so the
 * workaround is also called directly.
 */
import pull from 'pull-stream'
import test from 'tape'
import { createStore, type Store } from '../../../index.js'
import { parseJson, parseWithNumberedKeys } from '../../../lib/base/parse-json.js'
import { doubleline } from '../../../addons/entries/codec.js'
import { openJournal } from '../../../addons/entries/journal.js'
import { createKeys, signed } from '../../../addons/entries/signed.js'
import { scratchFolder } from '../../support/scratch.js'

for (const parse of [parseJson, parseWithNumberedKeys]) {
  test(`${parse.name} reads each key as it was written when similar objects are alive`, (t) => {
    const keys = ['\\', '"', '\n', '\\\\', '\\d', '#0', '__proto__', '1', '\ud800', '']
    const texts = keys.map((key) => JSON.stringify([{ first: '"\\":', [key]: { inner: 0, [key]: [{}], '\t': null } }]))
    t.deepEqual(texts.map(parse).map((value) => JSON.stringify(value)), texts)
    t.end()
  })

  test(`${parse.name} treats __proto__, repeated keys and white space like JSON.parse`, (t) => {
    const value = parse('{"__proto__" : {"\\n"\n:1}, "a":1, "\\u0061":2, "b":0, "a":3}')
    t.equal(JSON.stringify(value), '{"__proto__":{"\\n":1},"a":3,"b":0}')
    t.equal(Object.getPrototypeOf(value), Object.prototype)
    t.end()
  })

  test(`${parse.name} reads a value when it is nested deeper than the call stack`, (t) => {
    let [value, depth] = [parse(`${'{"\\n":['.repeat(10_000)}0${']}'.repeat(10_000)}`), 0]
    for (; value !== 0; depth += 1) value = (value as { '\n': unknown[] })['\n'][0]
    t.equal(depth, 10_000)
    t.end()
  })
}

test('throws a SyntaxError when a text is no JSON', (t) => {
  t.throws(() => parseJson('{"\\n":'), SyntaxError)
  t.end()
})

function pipe(near: Store, far: Store): void {
  const stream = near.createStream()
  pull(stream, doubleline.stringify(), doubleline.parse(), far.createStream(), doubleline.stringify(), doubleline.parse(), stream)
}

for (const isSigned of [false, true]) {
  test(`stores and forwards similar keys unchanged when the hub is ${isSigned ? 'signed' : 'unsigned'}`, async (t) => {
    const [folder, writersKeys, hubsKeys] = [scratchFolder(), await createKeys(), await createKeys()]
    const optionsOf = async (host: string, keys = hubsKeys) =>
      isSigned ? { net: 'n', signed: await signed({ keys, device: host, follow: 'all' }) } : { host }
    const startHub = async (): Promise<Store> => createStore({ ...await optionsOf('hub'), journal: await openJournal(folder) })
    const [writer, hub] = [createStore(await optionsOf('writer', writersKeys)), await startHub()]
    const values = ['ctrl+\\', 'ctrl+"', 'ctrl+\n'].map((key) => ({ 'ctrl+k': 'clear', [key]: 'other' }))
    const nameOf = (i: number): string => `${isSigned ? writersKeys.id : 'ann'}/keys${i}`
    const read = (store: Store): unknown[] => values.map((_, i) => store.register(nameOf(i)).value)
    pipe(writer, hub)
    values.forEach((value, i) => writer.register(nameOf(i)).write(value))
    await writer.settled({ peers: 1, timeoutMs: 10_000 })
    const seen = [read(writer), read(hub)]
    await Promise.all([writer.close(), hub.close()])

    const [restarted, reader] = [await startHub(), createStore(await optionsOf('reader', await createKeys()))]
    pipe(reader, restarted)
    await reader.ready()
    t.deepEqual([...seen, read(restarted), read(reader)], [values, values, values, values])
    await Promise.all([restarted.close(), reader.close()])
  })
}
