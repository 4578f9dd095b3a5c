/**
 * Tests the command `identity`, the identity and follow files, and a host that serves as a pub.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { createNode, type GossipNode } from '../../addons/entries/node.js'
import { scratchFolder } from '../support/scratch.js'
import { createKeys, signed, type Identity } from '../../addons/entries/signed.js'
import { table } from '../../cli/http/api/table.js'
import type { FollowsAnswer } from '../../cli/http/routes/follows.js'
import { readFollows } from '../../cli/host/follow-file.js'
import { readIdentity } from '../../cli/host/identity-file.js'
import { SignedPub } from '../../cli/host/signed-pub.js'
import { ann, bob, eve, net, type Person } from '../addons/signed/hosts.js'
import { freePort } from '../support/loopback.js'
import { env, listening, program, run, says } from '../support/built.js'
import { ask as request, asOperator, events, post, served, until } from '../support/requests.js'
import { closeAtEnd } from '../support/nodes.js'

const savedAs: ((text: string) => string | Buffer)[] = [
  (text) => text,
  (text) => `\ufeff${text.replaceAll('\n', ' \r\n\r\n')}`,
  (text) => text.replaceAll('\n', '\r'),
  (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
  (text) => Buffer.from(`# f\u00fcr alle\n${text}`, 'latin1')
]

function filesIn(): (name: string, content?: string | Buffer) => string {
  const folder = scratchFolder()
  return (name, content) => {
    if (content !== undefined) writeFileSync(join(folder, name), content)
    return join(folder, name)
  }
}

async function nodeOf(t: Test, { keys }: Person, follow: Identity[], connect: string): Promise<GossipNode> {
  const node = createNode({ signed: await signed({ keys, follow }), net, connect })
  t.teardown(() => closeAtEnd(node))
  await node.ready()
  return node
}

test('creates a private secret once, and then shows its identity', async (t) => {
  const path = filesIn()('new/secret')
  const first = await run(['identity', path])
  const secret = readFileSync(path, 'utf8')
  t.match(first.out, /^@.{43}=\.ed25519\n$/)
  t.match(first.err, /created/)
  t.equal(statSync(path).mode & 0o777, 0o400)
  t.deepEqual(JSON.parse((await run(['identity', path, '--json'])).out), { identity: first.out.trim(), created: false })
  t.equal(readFileSync(path, 'utf8'), secret)
})

test('leaves no file when it cannot write the secret', async (t) => {
  const path = filesIn()('secret')
  const { status } = spawnSync('sh', ['-c', 'ulimit -f 0; exec "$@"', 'sh', process.execPath, program, 'identity', path], { env })
  t.deepEqual([status, existsSync(path)], [1, false])
  t.equal((await run(['identity', path])).code, 0)
})

test('creates no secret when it gets an identity or a key in place of a path', async (t) => {
  const keys = await createKeys()
  t.equal((await run(['identity', ann.id])).out, `${ann.id}\n`)
  for (const text of [`${ann.id}/phone`, ann.id.slice(0, 40), ann.id.slice(1), String(keys.private)]) {
    const { code, out, err } = await run(['identity', text])
    t.deepEqual(
      [code, out, /looks like an identity or a key/.test(err), err.includes(text), existsSync(text)],
      [2, '', true, false, false],
      err
    )
  }
  t.throws(() => readFollows(ann.id), /looks like an identity/)
})

test('names the line when an entry was appended to a comment', (t) => {
  const file = filesIn()
  const doubt = (text: string): string | null => readFollows(file('follows', text)).doubt
  for (const last of [`${ann.id} # Ann`, `${ann.id} # Ann `, `${ann.id} #`, '# members', `# ${eve.id}`]) {
    t.match(doubt(`${ann.id}\n${last}${bob.id}\n`) ?? '', /comment of line 2,/, last)
  }
  t.match(doubt(`${bob.id}\n${ann.id} # Ann-${bob.id}`) ?? '', /line 2/, 'a block')
  for (const last of [`${ann.id} # Ann`, '# members ']) t.match(doubt(`${ann.id}\n${last}*\n`) ?? '', /line 2/, 'a star')
  for (const text of ['# *** members ***', '# *', '# * means all', '*\n# Ann*']) t.equal(doubt(`${ann.id}\n${text}`), null, text)
  t.equal(doubt(`${ann.id}\n${bob.id} # invited by ${ann.id}\n# ${eve.id} # Eve\n#-${ann.id}`), null)
  t.end()
})

test('reads the same identity and follows however their files were saved', async (t) => {
  const [file, keys] = [filesIn(), await createKeys()]
  const json = JSON.stringify({ ...keys, label: 'pub "#1"' }, null, 2)
  const noted = [json.replace(/$/gm, ' # a "note'), `${keys.private}# note`]
  for (const save of savedAs) {
    for (const text of [`# mine\n${json}\n# ${keys.id}`, `${keys.private}\n`, ...noted]) {
      t.equal((await readIdentity(file('secret', save(text)))).identity, keys.id)
    }
    const some = readFollows(file('follows', save(`-${eve.id}\n${ann.id} # Ann\n"${bob.id}"\n${eve.id}\n`))).follows
    t.deepEqual([some.isAll, [...some.exceptions]], [false, [ann.id, bob.id]])
    const all = readFollows(file('follows', save(`${ann.id}\n-${eve.id}\n*`))).follows
    t.deepEqual([all.isAll, [...all.exceptions]], [true, [eve.id]])
  }
})

test('names the fault of a wrong identity or follow file, and shows no secret', async (t) => {
  const [file, keys] = [filesIn(), await createKeys()]
  const json = JSON.stringify(keys)
  const flipped = `${keys.private.startsWith('A') ? 'B' : 'A'}${keys.private.slice(1)}`
  const secrets: [string, RegExp][] = [
    ['# nothing', /has no secret/],
    [json.slice(0, -70), /is cut off/],
    [json.replace('}', ',}'), /is not JSON: check its commas/],
    [`\n// mine\n${json}`, /neither JSON nor a # comment in line 2/],
    [`\x1b[32m${json}`, /colour codes/],
    [keys.id, /only a public identity/],
    [JSON.stringify({ ...keys, private: flipped }), /does not fit/],
    [JSON.stringify({ ...keys, id: ann.id }), /does not fit/],
    ['9f2c61d07b1e4a58b3a4d1c2e5f60718', /no Ed25519 secret/],
    [json.padEnd((64 << 10) + 1), /has 65537 bytes/]
  ]
  t.equal((await readIdentity(file('secret', json.padEnd(64 << 10)))).identity, keys.id)
  for (const [content, fault] of secrets) {
    const { code, message } = await readIdentity(file('secret', content)).catch((error: unknown) => error) as Record<
      string,
      string
    >
    t.deepEqual([code, fault.test(message ?? ''), message?.includes(keys.private.slice(1, 9))], ['ERR_KEY', true, false], message)
  }
  const follows: [string, RegExp][] = [
    ['', /has no entries/],
    [`${ann.id}\n\n${bob.id.slice(0, 30)}`, /no single identity in line 3/],
    [`${ann.id} ${bob.id}`, /no single identity in line 1/],
    [`${ann.id}\n\u200e${bob.id} # Bob`, /invisible character U\+200E in line 2/],
    [`${ann.id.slice(0, 9)}\u00ad${ann.id.slice(9)}`, /invisible character U\+00AD in line 1/],
    [`- ${ann.id}`, /a space after the - in line 1/],
    [json, /no single identity in line 1;(?!.*private)/]
  ]
  for (const [content, fault] of follows) t.throws(() => readFollows(file('follows', content)), fault)
})

test('keeps its follows while the follow file is half written, wrong or too long', async (t) => {
  const file = filesIn()
  const identityFile = file('secret', JSON.stringify(await createKeys()))
  const pub = await SignedPub.open(
    { net, identityFile, followFile: file('follows', ann.id), limit: ['followsMax=2'] }
  ) as SignedPub
  const renewed = (content: string): unknown => (file('follows', content), pub.renew(), pub.renew())
  file('follows', bob.id)
  t.equal(pub.renew(), null, 'a file that has just changed is not read')
  t.deepEqual(renewed(`${bob.id}\n${ann.id}`), { followed: 1, dropped: 0 })
  t.throws(() => renewed(''), /no entries/)
  t.throws(() => renewed('*'), /needs a restart/)
  t.throws(() => renewed([ann.id, bob.id, eve.id].join('\n')), /followsMax 2/)
  t.deepEqual([ann, bob, eve].map(({ id }) => pub.follows(id)), [true, true, false])
})

test('relays its members, reads by identity, and loses nothing to a wrong secret', async (t) => {
  const file = filesIn()
  const [secret, other] = [file('secret', JSON.stringify(await createKeys())), file('other', JSON.stringify(await createKeys()))]
  const flags = ['--net', net, '--journal', file('data'), '--follow-file', file('follows', `${ann.id}\n${bob.id}\n`)]
  const { host, uri } = await listening(t, 'pub', ...flags, '--identity-file', secret, '--device', 'attic')
  const ask = (...words: string[]): Promise<string> => says(t, [...words, '--host', 'pub'])
  await host.says(/it signs as @.*\/attic, and follows 2 identities/)
  const nodes = await Promise.all([nodeOf(t, ann, [], uri), nodeOf(t, bob, [ann.id], uri), nodeOf(t, eve, [], uri)])
  const [atAnn, atBob] = nodes
  // The pub will drop his writes.
  atBob.store.on('undelivered', () => {})
  for (const [i, { store }] of nodes.entries()) store.counter('likes').increment(i + 1)
  atAnn.store.register(`${ann.id}/name`).write('Ann')
  atAnn.store.set('tags').add('soup')
  await Promise.all([atAnn.store.settled(), atBob.store.settled()])
  await until(() => atBob.store.register(`${ann.id}/name`).value === 'Ann')
  t.deepEqual((await ask('counter', 'get', 'likes', '--by-identity')).trim().split('\n'), [`${ann.id}  1`, `${bob.id}  2`].sort())
  t.equal((await ask('register', 'get', `${ann.id}/name`, '--by-identity')).trim(), `${ann.id}  "Ann"`)
  t.equal((await ask('set', 'ls', 'tags', '--by-identity')).trim(), `${ann.id}  ["soup"]`)
  t.ok(
    (await ask('explain', `${ann.id}/name`)).split('\n').some((line) => line.includes(eve.id) && line.endsWith('(unfollowed)'))
  )
  t.ok((await run(['explain', `${eve.id}/name`, '--host', 'pub'])).out.includes(`does not follow its owner ${eve.id}`))

  file('follows', `${ann.id}\n${eve.id}\n`)
  await host.says(/1 added, 1 dropped/)
  await until(async () => (await run(['counter', 'get', 'likes', '--host', 'pub'])).out === '4\n')
  await Promise.all(nodes.map((node) => node.close()))
  host.signal('SIGTERM')
  await host.end

  const journal = readFileSync(file('data/journal'))
  for (const wrong of [other, file('cut', '{')]) {
    const { code, err } = await run(['host', '--host', 'pub', ...flags, '--identity-file', wrong])
    t.ok(code === 1 || code === 2, err)
    t.ok(readFileSync(file('data/journal')).equals(journal), 'the journal is as it was')
  }
  t.match((await run(['journal', 'export', file('data')])).err, /needs the --identity-file and the --net/)
  const owner = ['--identity-file', secret, '--net', net]
  const exported = (folder: string): Promise<string> => says(t, ['journal', 'export', file(folder), ...owner])
  const lines = await exported('data')
  await says(t, ['journal', 'import', file('copy'), ...owner], lines)
  t.deepEqual((await exported('copy')).split('\n').slice(1), lines.split('\n').slice(1), 'an import has the same changes')
  await listening(t, 'pub', ...flags, '--identity-file', secret)
  t.equal((await ask('counter', 'get', 'likes')).trim(), '4')
})

test('answers every read, also after a stranger has sent it a packet', async (t) => {
  const [file, uri] = [filesIn(), `tcp://127.0.0.1:${await freePort()}`]
  const files = ['--identity-file', file('secret', JSON.stringify(await createKeys())), '--follow-file', file('follows', ann.id)]
  const { host, port } = await served(t, 'pub', '--net', net, '--listen', uri, ...files)
  const stranger = await nodeOf(t, eve, [], uri)
  stranger.channel('pull-gossip/links').send(stranger.peers().map((peer) => peer.host), 'ask')
  const view = events(t, port, '/view')
  await until(() => view.text().includes(eve.id))
  const reads = Object.entries(table).filter(([, one]) => 'get' in one && one.get.answer !== 'text/event-stream')
  for (const [path] of reads) {
    const { status, body } = await request(port, path.replace(/\{.*\}/, 'x'))
    const isMissingKind = /^\/(budgets|distinct|expiring)/.test(path)
    t.equal(status, isMissingKind ? 400 : 200, `${path}: ${body.slice(0, 150)}`)
    if (isMissingKind) t.match(body, /ERR_OPTION.*--identity-file/, 'the advice names a flag')
  }
  t.doesNotMatch(host.out + host.err, /ERR_|failed/)
})

test('applies a write with once when another identity has written its note', async (t) => {
  const [file, uri] = [filesIn(), `tcp://127.0.0.1:${await freePort()}`]
  const files = ['--identity-file', file('secret', JSON.stringify(await createKeys())), '--follow-file', file('follows', eve.id)]
  const { port } = await served(t, 'pub', '--http-write', ...asOperator, '--net', net, '--listen', uri, ...files)
  const { store } = await nodeOf(t, eve, [], uri)
  store.register('same').write({ counter: 'n', increment: 1 })
  store.register('other').write('taken')
  await until(async () => (await request(port, '/registers/other')).body.includes('taken'))
  const values: unknown[] = []
  for (const once of ['same', 'other', 'same', 'other']) {
    const answer = await post(port, '/counters/n', { increment: 1, once })
    values.push((JSON.parse(answer.body) as { value: unknown }).value)
  }
  t.deepEqual(values, [1, 2, 2, 2])
})

test('counts each line and batch once when another identity writes their positions', async (t) => {
  const [file, uri, keys] = [filesIn(), `tcp://127.0.0.1:${await freePort()}`, await createKeys()]
  const files = ['--identity-file', file('secret', JSON.stringify(keys)), '--follow-file', file('follows', eve.id)]
  const { port } = await served(t, 'pub', '--http-write', ...asOperator, '--net', net, '--listen', uri, ...files)
  const { store } = await nodeOf(t, eve, [keys.id], uri)
  const log = file('app.log', 'a\nb\n')
  const count = async (): Promise<string> => (await run(['count', log, '--host', 'pub'])).out
  const batch = async (): Promise<number> =>
    (await post(port, '/batch', { counts: [['n', 1]], position: { name: 'at', before: null, after: 1 } })).status
  t.equal(await count(), '2 lines\n')
  await until(() => store.names().some(({ name }) => name.startsWith('position/')))
  const { name = '' } = store.names().find((one) => one.name.startsWith('position/')) ?? {}
  const position = store.register(name).value as { offset: number }
  store.register(name).write({ ...position, offset: 0 })
  store.register(name.replace(/\/.*\//, '/other/')).write('no position')
  store.register('at').write(1)
  await until(async () => (await request(port, '/registers/at')).body.includes('"value":1'))
  t.equal(await count(), '0 lines\n')
  t.deepEqual([await batch(), await batch()], [200, 200])
  t.match((await request(port, '/counters/n')).body, /"value":1\b/)
})

test('does not advise following an identity that the follow file blocks', async (t) => {
  const file = filesIn()
  const files = [
    '--identity-file',
    file('secret', JSON.stringify(await createKeys())),
    '--follow-file',
    file('follows', `-${eve.id}`)
  ]
  const { host, uri } = await listening(t, 'pub', '--net', net, ...files)
  await nodeOf(t, eve, [], uri)
  t.equal((await host.says(/is connected but (\w+)/))[1], 'blocked')
})

test('shows the comments of the follow file only with the token', async (t) => {
  const file = filesIn()
  const [secret, follows] = [file('secret', JSON.stringify(await createKeys())), file('follows', `${ann.id} # owes me money`)]
  const start = async (name: string, ...flags: string[]): Promise<number> =>
    (await served(t, name, '--net', net, '--identity-file', secret, '--follow-file', follows, ...flags)).port
  const [local, named, guarded] = await Promise.all([
    start('local'),
    start('named', '--http-name', 'pub.example'),
    start('guarded', '--http-name', 'pub.example', '--http-token', 'sesame-sesame-sesame')
  ])
  const cases: [port: number, headers: Record<string, string>, isShown: boolean][] = [
    [local, {}, false],
    [named, {}, false],
    [guarded, { host: 'pub.example', authorization: 'Bearer sesame-sesame-sesame' }, true]
  ]
  for (const [port, headers, isShown] of cases) {
    const bodyOf = async (path: string): Promise<string> => (await request(port, path, { headers })).body
    const { found, hidesNames } = JSON.parse(await bodyOf('/follows?search=owes+me')) as FollowsAnswer
    t.deepEqual([(await bodyOf('/follows/names')).includes('money'), found === 1, !hidesNames], [isShown, isShown, isShown])
  }
})

test('names the missing flag of a signed host', async (t) => {
  const cases: [object, RegExp][] = [
    [{ device: 'a' }, /--device means nothing/],
    [{ followFile: 'a' }, /--follow-file means nothing/],
    [{ identityFile: 'a' }, /needs --net/],
    [{ identityFile: 'a', net }, /needs --follow-file/]
  ]
  for (const [flags, fault] of cases) t.match(String(await SignedPub.open(flags).catch(String)), fault)
})
