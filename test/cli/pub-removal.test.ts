/**
 * Tests that a signed host says what a removal has really removed, over HTTP and in commands.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { createNode } from '../../addons/entries/node.js'
import { scratchFolder } from '../support/scratch.js'
import { createKeys, signed } from '../../addons/entries/signed.js'
import { ann, net } from '../addons/signed/hosts.js'
import { run } from '../support/built.js'
import { freePort } from '../support/loopback.js'
import { ask, asOperator, events, post, served, until, type Answer } from '../support/requests.js'
import { closeAtEnd } from '../support/nodes.js'

test('says what stays when a removal meets the writes of another identity', async (t) => {
  const [folder, connect] = [scratchFolder(), `tcp://127.0.0.1:${await freePort()}`]
  const [secret, follows] = [join(folder, 'secret'), join(folder, 'follows')]
  writeFileSync(secret, JSON.stringify(await createKeys()))
  writeFileSync(follows, ann.id)
  const files = ['--identity-file', secret, '--follow-file', follows]
  const { port } = await served(t, 'pub', '--http-write', ...asOperator, '--net', net, '--listen', connect, ...files)
  const node = createNode({ signed: await signed({ keys: ann.keys, follow: [] }), net, connect })
  t.teardown(() => closeAtEnd(node))
  for (const name of ['ads/1', 'ads/2', `${ann.id}/name`]) node.store.register(name).write('hers')
  node.store.counter('likes').increment(2)
  for (const element of ['soup', 'tea']) node.store.set('tags').add(element)
  await node.store.settled()

  const outcome = async (asked: Promise<Answer>): Promise<unknown[]> => {
    const { deleted, changed, kept, warning = '' } = JSON.parse((await asked).body) as Record<string, string | undefined>
    t.equal(/other identities wrote/.test(warning), kept !== undefined, warning)
    return [deleted ?? changed, kept]
  }
  const remove = (path: string): Promise<unknown[]> => outcome(ask(port, path, { method: 'DELETE' }))
  const { text, response } = events(t, port, '/events?names=likes')
  await response
  await post(port, '/batch', { counts: [['likes', 1], ['ads/own', 1], ['own', 1]] })
  t.deepEqual(await remove('/registers?name=ads/1'), [false, 1])
  t.deepEqual(await remove(`/registers/${encodeURIComponent(`${ann.id}/name`)}`), [false, 1])
  t.deepEqual(await remove('/counters/likes'), [true, 1])
  t.deepEqual(await remove('/counters/own'), [true, undefined])
  t.deepEqual(await remove('/counters/missing'), [false, undefined])
  t.deepEqual(await remove('/names?prefix=ads/'), [1, 2])
  t.deepEqual(await remove('/names?prefix=ads/&kind=counter'), [0, undefined])
  t.deepEqual(await outcome(post(port, '/registers?name=ads/1', { clear: true })), [undefined, 1])
  await post(port, '/sets/tags', { add: ['tea', 'own'] })
  t.deepEqual(await outcome(post(port, '/sets/tags', { delete: ['soup', 'missing'] })), [0, 1])
  t.deepEqual(await outcome(post(port, '/sets/tags', { clear: true, add: ['new'] })), [3, 2])
  t.deepEqual(await outcome(post(port, '/sets/tags', { delete: ['new'] })), [1, undefined])
  await until(() => text().includes('event: delete'))
  t.match(text(), /event: delete\ndata: .*"value":"2","kept":1/)

  for (const command of ['delete ads/1', 'delete --prefix ads/', 'register clear ads/1', 'set rm tags tea', 'set clear tags']) {
    const { err } = await run([...command.split(' '), '--host', 'pub'])
    t.deepEqual([/stays?: other identities wrote/.test(err), /has that/.test(err)], [true, false], `${command}: ${err}`)
  }
})
