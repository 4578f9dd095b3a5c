/**
 * Tests that input which would arrive changed is refused, with an error that says what to do.
 */
import { PassThrough } from 'node:stream'
import pull from 'pull-stream'
import test from 'tape'
import { createStore } from '../../../../index.js'
import { doubleline } from '../../../../addons/entries/codec.js'
import { records } from '../../../../addons/entries/records.js'
import { duplexOf } from '../../../../lib/transport/socket.js'
import { thrown } from '../../../support/thrown.js'

test('refuses a value of JSON.rawJSON, which readers would get rounded', async (t) => {
  const store = createStore({ host: 'alpha' })
  const id = (JSON as unknown as { rawJSON(text: string): { rawJSON: string } }).rawJSON('1232486013429874689')
  t.equal(thrown(() => store.register('last').write({ id })), 'ERR_OPTION')
  t.equal(thrown(() => records(store, 'post/').insert({ order: id })), 'ERR_OPTION')
  t.deepEqual(store.names(), [])
  store.register('last').write({ ...id })
  t.deepEqual(store.register('last').value, { rawJSON: id.rawJSON }, 'a plain object may have that key')
  await store.close()
})

test('refuses a socket when it decodes its input as anything but UTF-8', async (t) => {
  t.throws(() => duplexOf(new PassThrough().setEncoding('latin1')), /ERR_OPTION.*latin1.*setEncoding/)
  for (const [encoding, expected] of [['utf8', /^Zürich$/], ['ascii', /ERR_RESET.*ascii/]] as const) {
    const socket = new PassThrough()
    const { source, destroy } = duplexOf(socket)
    socket.setEncoding(encoding).write('Zürich')
    t.match(await new Promise<string>((resolve) => source(null, (end, text) => resolve(String(end ?? text)))), expected)
    destroy()
  }
})

test('names the option of pull-ws when the decoder gets a Blob', (t) => {
  doubleline.parse()(pull.values([new Blob(['{}\n\n'])]) as never)(null, (end) => {
    t.match(String(end), /ERR_FRAME.*binary: true/)
    t.end()
  })
})
