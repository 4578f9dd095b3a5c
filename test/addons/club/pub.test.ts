/**
 * Tests who gets into a club's pub: after an upgrade, after a restore, and as a program. Also tests its photos and routes.
 */
import { createHash, randomBytes } from 'node:crypto'
import fs, { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { WebSocket } from 'ws'
import { createStore, link } from '../../../index.js'
import { Login, operate, Refusal, startPub, type ClubPub, type ClubPubOptions } from '../../../addons/entries/club-server.js'
import { openJournal } from '../../../addons/entries/journal.js'
import { createNode, type GossipNode } from '../../../addons/entries/node.js'
import { createKeys, signed, type SsbKeys } from '../../../addons/entries/signed.js'
import { eventually } from '../../support/deadline.js'
import { replay, variantsOf } from '../../support/odd-values.js'
import { scratchFolder } from '../../support/scratch.js'
import { slow } from '../../support/slow.js'
import { closeAtEnd } from '../../support/nodes.js'

type Pub = ClubPub & { folder: string; origin: string; invitation: string; run(...words: string[]): Promise<string> }

const net = 'club'
const scratch = scratchFolder()
const freshFolder = (): string => join(scratch, randomBytes(4).toString('hex'))

async function start(t: Test, folder = freshFolder(), options: Partial<ClubPubOptions> = {}): Promise<Pub> {
  const pub = await startPub({ net, port: 0, folder, ...options })
  t.teardown(() => pub.close())
  const [origin = '', invitation = ''] = pub.invitationLink().split('/#invitation=')
  return { ...pub, folder, origin, invitation, run: async (...words) => (await operate([...words, '--data', folder])).join('\n') }
}

const loginOf = ({ origin }: Pub, keys: SsbKeys, proofs = {}): Login =>
  new Login({ keys, identity: keys.id, net, origin, proofs: () => proofs })

/** Resolves with `in`, or with the code of the refusal. */
const tryLogin = (pub: Pub, keys: SsbKeys, proofs = {}): Promise<string> =>
  loginOf(pub, keys, proofs).json('/club/me').then(() => 'in', (error: Refusal) => error.code)

function dial(node: GossipNode, { origin }: Pub, invitation?: string): void {
  node.connect(`${origin.replace('http', 'ws')}/gossip${invitation === undefined ? '' : `?invitation=${invitation}`}`)
}

/** Starts a node that takes all that the pub sends. */
async function program(t: Test, pub: Pub, keys: SsbKeys, invitation?: string): Promise<GossipNode> {
  const node = createNode({ signed: await signed({ keys, follow: 'all' }), net })
  node.store.on('error', () => {})
  t.teardown(() => closeAtEnd(node))
  dial(node, pub, invitation)
  return node
}

const ended = (node: GossipNode): Promise<unknown> => new Promise((done) => node.once('backoff', done))

async function member(t: Test, pub: Pub, name: string): Promise<{ keys: SsbKeys; node: GossipNode }> {
  const keys = await createKeys()
  const node = await program(t, pub, keys, pub.invitation)
  node.store.register(`${keys.id}/name`).write(name)
  await eventually(() => pub.store.register(`${keys.id}/name`).value === name)
  // Without the acknowledgement, a member who is removed next would close with ERR_UNSENT.
  await node.store.settled()
  return { keys, node }
}

/** Writes a data folder as the pub of 0.8.0 did: it followed all, and kept no list. */
async function formerFolder(invitation: string, authors: Record<string, SsbKeys>): Promise<string> {
  const [folder, keys] = [freshFolder(), await createKeys()]
  mkdirSync(folder)
  for (const [name, value] of Object.entries({ keys, invitation }))
    writeFileSync(join(folder, `${name}.json`), JSON.stringify(value))
  const pub = createStore({
    net,
    signed: await signed({ keys, follow: 'all' }),
    journal: await openJournal(join(folder, 'journal'))
  })
  for (const [name, own] of Object.entries(authors)) {
    const store = createStore({ net, signed: await signed({ keys: own, follow: [] }) })
    store.register(`${own.id}/name`).write(name)
    link(store, pub)
    await store.settled({ peers: 1 })
    await store.close()
  }
  await pub.close()
  return folder
}

function copy(from: string, to = freshFolder()): string {
  cpSync(from, to, { recursive: true, filter: (path) => !path.endsWith('lock') })
  return to
}

test('admits an author of 0.8.0 only with the present invitation, and forwards the posts of all', async (t) => {
  const [ann, bob] = [await createKeys(), await createKeys()]
  const folder = await formerFolder('present', { Ann: ann, Bob: bob })
  const backup = copy(folder)
  let pub = await start(t, folder, { membersMax: 2 })
  t.deepEqual([await tryLogin(pub, bob), await tryLogin(pub, bob, { invitation: 'former' })], ['uninvited', 'uninvited'])
  const bobs = await program(t, pub, bob, 'former')
  await ended(bobs)
  t.deepEqual(bobs.store.names(''), [], 'Bob has got nothing')
  const { pass } = await loginOf(pub, ann, { invitation: 'present' }).json<{ pass: string }>('/club/me')
  const anns = await program(t, pub, ann)
  t.ok(await eventually(() => anns.store.register(`${bob.id}/name`).value === 'Bob'), "Bob's rows are not lost")
  t.match(await pub.run('members', '--long'), /^@\S+ unknown +unconfirmed Bob\n@\S+ 20\S+Z member +Ann$/)

  await pub.close()
  pub = await start(t, folder)
  t.deepEqual([await tryLogin(pub, ann), await tryLogin(pub, bob)], ['in', 'uninvited'], 'after a restart')
  pub = await start(t, backup)
  t.deepEqual([await tryLogin(pub, ann, { pass }), await tryLogin(pub, bob, { pass })], ['in', 'uninvited'], 'after a restore')

  t.comment('A pub that has only its keys learns from a device who is unconfirmed')
  await pub.close()
  rmSync(join(backup, 'journal'), { recursive: true })
  pub = await start(t, backup)
  await tryLogin(pub, ann, { pass })
  dial(anns, pub)
  await eventually(async () => (await pub.run('members')).includes('Bob'))
  t.equal(await tryLogin(pub, bob), 'uninvited')
})

test('sends nothing more to a removed member once a device has told a restored pub', async (t) => {
  const first = await start(t)
  const [ann, bob] = [await member(t, first, 'Ann'), await member(t, first, 'Bob')]
  await first.store.settled({ disk: true })
  const backup = copy(first.folder)
  await first.run('remove', 'Bob')
  await eventually(() => ann.node.store.names('').some(({ name }) => name.endsWith('/blocks')))
  await first.close()
  const post = `${ann.keys.id}/post`
  ann.node.store.register(post).write('Why Bob had to go')

  const pub = await start(t, backup)
  const bobs = await program(t, pub, bob.keys)
  await bobs.ready()
  const isEnded = ended(bobs)
  dial(ann.node, pub)
  await isEnded
  t.ok(await eventually(() => pub.store.register(post).value !== undefined))
  t.equal(bobs.store.register(post).value, undefined)
})

test('keeps out somebody who joined after the backup when the operator repeats the removal first', slow, async (t) => {
  const first = await start(t)
  const [backup, keys] = [copy(first.folder), await createKeys()]
  const { pass } = await loginOf(first, keys, { invitation: first.invitation }).json<{ pass: string }>('/club/me')
  const closed = await start(t, backup)
  t.match(await closed.run('remove', keys.id), /^No such member is known/)
  await closed.close()
  const pub = await start(t, backup)
  t.equal(await tryLogin(pub, keys, { pass, invitation: pub.invitation }), 'removed')
  t.equal(await tryLogin(pub, await createKeys(), { invitation: first.invitation }), 'uninvited')
})

test('admits nobody new after a declared restore until the operator replaces the invitation', async (t) => {
  const first = await start(t)
  const [ann, late, fresh] = [await createKeys(), await createKeys(), await createKeys()]
  await tryLogin(first, ann, { invitation: first.invitation })
  const backup = copy(first.folder)
  const { pass } = await loginOf(first, late, { invitation: first.invitation }).json<{ pass: string }>('/club/me')
  await (await start(t, backup, { restored: true })).close()

  const held = await start(t, backup)
  const outcomes = async (pub: Pub, invitation: string): Promise<string[]> => [
    await tryLogin(pub, ann),
    await tryLogin(pub, late, { pass }),
    await tryLogin(pub, fresh, { invitation })
  ]
  t.deepEqual(await outcomes(held, first.invitation), ['in', 'restored', 'restored'], 'also after a further start')
  const stranger = await program(t, held, fresh, held.invitation)
  await ended(stranger)
  t.deepEqual(stranger.store.names(''), [], 'a program gets nothing')
  await stranger.close()
  const [, ofRemoval = ''] = (await held.run('remove', (await createKeys()).id)).split('invitation=')
  t.equal(await tryLogin(held, fresh, { invitation: ofRemoval }), 'restored', 'more removals may follow')
  const [, next = ''] = (await held.run('new-invitation')).split('invitation=')
  t.deepEqual(await outcomes(held, first.invitation), ['in', 'in', 'uninvited'])
  await held.close()
  t.deepEqual(await outcomes(await start(t, backup), next), ['in', 'in', 'in'])
})

test('lets a program join by the invitation in its address, until it is removed or the club is full', slow, async (t) => {
  const pub = await start(t, undefined, { membersMax: 2 })
  const listed = (invitation: string): Promise<Response> => fetch(`${pub.origin}/members?invitation=${invitation}`)
  const [ann, archiver] = [await member(t, pub, 'Ann'), await createKeys()]
  const node = await program(t, pub, archiver, pub.invitation)
  t.ok(await eventually(() => node.store.register(`${ann.keys.id}/name`).value === 'Ann'))
  t.deepEqual(await (await listed(pub.invitation)).json(), [[ann.keys.id, 'Ann']])
  t.equal(await pub.run('members'), `${ann.keys.id} Ann\n${archiver.id}`)
  const getsNothing = async (keys: SsbKeys, invitation: string, why: string): Promise<void> => {
    const other = await program(t, pub, keys, invitation)
    await ended(other)
    t.deepEqual(other.store.names(''), [], why)
    await other.close()
  }
  await getsNothing(await createKeys(), pub.invitation, 'one above membersMax')

  const isEnded = ended(node)
  const [, next = ''] = (await pub.run('remove', archiver.id)).split('invitation=')
  await isEnded
  await getsNothing(archiver, next, 'a removed program, also with the new invitation')
  await getsNothing(await createKeys(), pub.invitation, 'the old invitation')
  t.deepEqual([(await listed(pub.invitation)).status, (await listed('')).status, (await listed(next)).status], [403, 403, 200])
})

test("leaves an app's own /members to the app", async (t) => {
  const pub = await start(t, undefined, { routes: { 'GET /members': () => 'ours' } })
  t.equal(await loginOf(pub, await createKeys(), { invitation: pub.invitation }).json('/members'), 'ours')
})

test('refuses a page of another origin, and warns the operator once', async (t) => {
  const pub = await start(t)
  const warnings: string[] = []
  const onWarning = ({ message }: Error): number => warnings.push(message)
  process.on('warning', onWarning)
  t.teardown(() => void process.off('warning', onWarning))
  const [keys, origin] = [await createKeys(), 'https://club.example.org']
  const login = new Login({ keys, identity: keys.id, net, origin, base: pub.origin })
  t.equal(await login.json('/club/me').catch((error: Refusal) => error.code), 'wrong-origin')
  const socket = new WebSocket(`${pub.origin.replace('http', 'ws')}/gossip`, { origin })
  t.equal(
    await new Promise((done) =>
      socket.on('error', () => done('refused')).on('message', () => done('served')).on('close', () => done('refused'))
    ),
    'refused'
  )
  socket.terminate()
  t.equal(warnings.filter((text) => text.includes(origin) && text.includes('--origin')).length, 1)
})

test("passes a route's code to the caller, and shows a deleted account to the operator", async (t) => {
  const sell = (): never => {
    throw new Refusal(409, 'Already sold.', 'sold')
  }
  const pub = await start(t, undefined, { routes: { 'GET /sell': sell } })
  const { keys, node } = await member(t, pub, 'Ann')
  const refusal = await loginOf(pub, keys).json('/sell').catch((error: unknown) => error) as Refusal
  t.deepEqual([refusal.status, refusal.message, refusal.code], [409, 'Already sold.', 'sold'])
  node.store.register('account-deleted').write(true)
  await node.store.settled()
  t.match(await pub.run('members', '--long'), /Z deleted +Ann$/)
})

test('takes a photo again whose file was cut short, but only with the bytes that its row names', async (t) => {
  const pub = await start(t, undefined, { quotaBytes: 30_000 })
  const { keys, node } = await member(t, pub, 'Ann')
  const [login, id] = [loginOf(pub, keys), 'a'.repeat(32)]
  const jpeg = (): Buffer<ArrayBuffer> => Buffer.concat([Buffer.from('ffd8ff', 'hex'), randomBytes(29_997)])
  const hashOf = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex')
  const put = (body: Buffer<ArrayBuffer>): Promise<number> =>
    login.fetch(`/club/photo?id=${id}&hash=${hashOf(body)}`, { method: 'PUT', body }).then(
      () => 200,
      (error: Refusal) => error.status
    )
  const bytes = jpeg()
  node.store.register(`${keys.id}/photos/${id}`).write({ hash: hashOf(bytes), size: bytes.length })
  await Promise.all([node.store.settled(), put(bytes)])
  t.deepEqual(await login.json('/club/photos'), [id])
  const [name = ''] = readdirSync(pub.folder, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith(id))
  truncateSync(join(pub.folder, name), 100)
  t.deepEqual(await login.json('/club/photos'), [])
  t.deepEqual([await put(jpeg()), await put(bytes)], [409, 200])
  t.ok(readFileSync(join(pub.folder, name)).equals(bytes), 'the quota does not count the file that is replaced')
})

test('refuses a misspelt option, and frees the port when its folder is in use', async (t) => {
  t.match(await startPub({ net, orgin: '' } as ClubPubOptions).catch(String) as string, /ERR_OPTION.*orgin/)
  const pub = await start(t)
  t.match(await startPub({ net, port: 0, folder: pub.folder }).catch(String) as string, /ERR_LOCKED/)
  t.equal(await pub.run('members'), '', 'the first pub goes on')
})

test('removes nobody, and lists all, when a word can mean several members', slow, async (t) => {
  const pub = await start(t)
  const [ann, spammer] = [await member(t, pub, 'Ann Lee'), await member(t, pub, 'Spam')]
  const start9 = ann.keys.id.slice(0, 9)
  for (const [name, word] of [
    [start9, start9],
    ['Ann\u200b Lee', 'Ann Lee'],
    ['Ann \u00a0Lee', 'Ann Lee'],
    ['\uff21nn Lee', 'Ann Lee']
  ]) {
    spammer.node.store.register(`${spammer.keys.id}/name`).write(name ?? '')
    await spammer.node.store.settled()
    const lines = (await pub.run('remove', word ?? '').catch(({ message }: Error) => message)).split('\n')
    t.deepEqual(lines.slice(1).sort(), [`${ann.keys.id} Ann Lee`, `${spammer.keys.id} ${name}`].sort())
  }
  for (const word of ['', '@', '\u200b']) t.match(await pub.run('remove', word).catch(String), /No member has/)
  spammer.node.store.register(`${spammer.keys.id}/name`).write(ann.keys.id)
  await spammer.node.store.settled()
  t.match(await pub.run('remove', ann.keys.id), /^Removed \S+ Ann Lee\n/, 'a whole identity always means one member')
  t.equal(await tryLogin(pub, spammer.keys), 'in')
})

test('changes nothing, and suggests the member, when an identity to remove is mistyped', async (t) => {
  const [pub, keys] = [await start(t), await createKeys()]
  const [{ id }, link] = [keys, pub.invitationLink()]
  await tryLogin(pub, keys, { invitation: pub.invitation })
  for (const typed of [`@${id[1] === 'A' ? 'B' : 'A'}${id.slice(2)}`, id.slice(0, 40).toLowerCase() + id.slice(40)]) {
    const refusal = await pub.run('remove', typed).then(() => '', String)
    t.ok(refusal.includes('No member has') && refusal.includes(id), refusal)
  }
  t.deepEqual([await tryLogin(pub, keys), pub.invitationLink()], ['in', link])
  for (const time of ['first', 'repeated']) t.match(await pub.run('remove', id), /^Removed /, time)
})

test('makes invitations of letters and digits only, which Markdown leaves whole', slow, async (t) => {
  const pub = await start(t)
  const links = [pub.invitationLink()]
  for (let i = 0; i < 20; i += 1) links.push(await pub.run('new-invitation'))
  t.deepEqual(links.filter((link) => !/=[A-Za-z\d]{22}$/.test(link)), [])
})

test('answers no malformed request with 500', slow, async (t) => {
  const pub = await start(t)
  const keys = JSON.parse(readFileSync(join(pub.folder, 'keys.json'), 'utf8')) as SsbKeys
  const [login, failed] = [loginOf(pub, keys), [] as string[]]
  for (const path of ['challenge', 'login', 'handover', 'handover/take', 'operator/remove']) {
    for (const value of [{ toString: 0 }, [{ toString: 0 }], null, 7, '']) {
      const challenge = await login.json('/club/challenge', { identity: keys.id })
      const body = { identity: keys.id, origin: pub.origin, challenge, signature: value, id: value, box: value, who: value }
      await login.json(`/club/${path}`, body).catch(({ status }: Refusal) => status < 500 || failed.push(path))
    }
  }
  t.deepEqual(failed, [])
})

test("passes on a route's stream as it comes, until the caller leaves or is removed", slow, async (t) => {
  const open = new Set<ReadableStreamDefaultController<Uint8Array>>()
  function events(): Response {
    let own: ReadableStreamDefaultController<Uint8Array>
    const body = new ReadableStream<Uint8Array>({ start: (one) => void open.add(own = one), cancel: () => void open.delete(own) })
    return new Response(body, { headers: [['set-cookie', 'a=1'], ['set-cookie', 'b=2']] })
  }
  const send = (text: string): void => open.forEach((one) => one.enqueue(Buffer.from(text)))
  const [pub, keys] = [await start(t, undefined, { routes: { 'GET /events': events } }), await createKeys()]
  const login = loginOf(pub, keys, { invitation: pub.invitation })
  const response = await login.fetch('/events')
  t.deepEqual([response.headers.getSetCookie(), response.url], [['a=1', 'b=2'], `${pub.origin}/events`])
  const reader = response.body?.getReader()
  send('first')
  t.equal(Buffer.from((await reader?.read())?.value ?? []).toString(), 'first')
  await reader?.cancel()
  await login.fetch('/events', { method: 'HEAD' })
  t.ok(await eventually(() => open.size === 0))

  const text = (await login.fetch('/events')).text().catch(() => 'cut')
  await pub.run('remove', keys.id)
  send('secret')
  t.equal(await text, 'cut')
  t.ok(await eventually(() => open.size === 0))
})

/** Replaces a function of `node:fs` until the test ends. */
function replaceInFs(t: Test, name: 'statSync' | 'statfsSync', replacement: (...given: never[]) => unknown): void {
  const put = (value: unknown): void => {
    Object.assign(fs, { [name]: value })
    syncBuiltinESMExports()
  }
  const real = fs[name]
  t.teardown(() => put(real))
  put(replacement)
}

/** Resolves with `stored`, or with the code of the refusal. */
function upload(login: Login, id: number, size = 20_000): Promise<string> {
  const body = Buffer.alloc(size, 'ffd8ff', 'hex')
  const path = `/club/photo?id=${String(id).padStart(32, '0')}&hash=${createHash('sha256').update(body).digest('hex')}`
  return login.fetch(path, { method: 'PUT', body }).then(() => 'stored', (error: Refusal) => error.code)
}

test('reads no earlier photo for an upload, and still keeps the quota exactly', slow, async (t) => {
  const pub = await start(t, undefined, { quotaBytes: 30 * 20_000 })
  const login = loginOf(pub, await createKeys(), { invitation: pub.invitation })
  const [{ statSync }, calls] = [fs, [] as number[]]
  let count = 0
  replaceInFs(t, 'statSync', (...given: Parameters<typeof statSync>) => {
    if (String(given[0]).includes('photos')) count += 1
    return statSync(...given)
  })
  for (let id = 0; id < 30; id += 1) {
    count = 0
    if (await upload(login, id) === 'stored') calls.push(count)
  }
  t.ok(calls.length === 30 && calls[29] === calls[1], `calls of stat: ${calls.join()}`)
  t.equal(await upload(login, 30), 'quota')
  const [name = ''] = readdirSync(pub.folder, { recursive: true, encoding: 'utf8' }).filter((path) => /0{32}$/.test(path))
  rmSync(join(pub.folder, name))
  t.deepEqual([await upload(login, 30), await upload(login, 31)], ['stored', 'quota'], 'after the operator has deleted a file')
})

test('warns of a filling disk, and takes no photo that would touch the reserve', async (t) => {
  const disk = { bsize: 1, blocks: 100e9, bavail: 1e9 }
  replaceInFs(t, 'statfsSync', () => disk)
  const pub = await start(t)
  const login = loginOf(pub, await createKeys(), { invitation: pub.invitation })
  const warnings: string[] = []
  const onWarning = ({ message }: Error): number => warnings.push(message)
  process.on('warning', onWarning)
  t.teardown(() => void process.off('warning', onWarning))
  disk.bavail = 500e6 + 20_000
  t.equal(await upload(login, 0), 'stored')
  t.deepEqual([await upload(login, 1, 20_001), await upload(login, 2, 20_001)], ['pub-full', 'pub-full'])
  t.deepEqual(warnings.map((text) => /takes no photos below|refuses photos/.exec(text)?.[0]), [
    'takes no photos below',
    'refuses photos'
  ])
  Object.assign(disk, { bsize: 256, frsize: 1 })
  t.equal(await upload(login, 1, 20_001), 'pub-full', 'a mount that counts in fragments')
  Object.assign(disk, { blocks: 0, bavail: 0 })
  t.equal(await upload(login, 1), 'stored', 'a disk that tells no size')
})

test("keeps a photo when another member writes its tombstone under a name that resembles the owner's", async (t) => {
  const pub = await start(t)
  const [ann, bob] = [await member(t, pub, 'Ann'), await member(t, pub, 'Bob')]
  const [login, id] = [loginOf(pub, ann.keys), '1'.padStart(32, '0')]
  await upload(login, 1)
  // Base64 decoders skip what is no digit, and ignore the last digit's spare bits.
  const digits = ann.keys.id.slice(0, 43)
  const last = ann.keys.id.charAt(43)
  for (const end of [`${last}!`, `${String.fromCharCode(last.charCodeAt(0) + 1)}=`])
    bob.node.store.register(`${digits}${end}.ed25519/photos/${id}`).write(false)
  await bob.node.store.settled()
  t.deepEqual(await login.json('/club/photos'), [id])
  ann.node.store.register(`${ann.keys.id}/photos/${id}`).write(false)
  await ann.node.store.settled()
  t.deepEqual(await login.json('/club/photos'), [])
})

test("withholds a route's answer when its caller was removed while the route waited", async (t) => {
  const waiting: ((answer: unknown) => void)[] = []
  const routes = { 'GET /news': () => new Promise((resolve) => waiting.push(resolve)) }
  const [pub, keys] = [await start(t, undefined, { routes }), await createKeys()]
  const login = loginOf(pub, keys, { invitation: pub.invitation })
  const calls = [1, 2].map(() => login.fetch('/news').then(() => 'answered', ({ code }: Refusal) => code))
  await eventually(() => waiting.length === 2)
  await pub.run('remove', keys.id)
  waiting[0]?.('The door code is 4711.')
  waiting[1]?.(new Response(null, { headers: { 'door-code': '4711' } }))
  t.deepEqual(await Promise.all(calls), ['removed', 'removed'])
})

test(`answers or refuses each request with odd values, and never fails ${replay}`, slow, async (t) => {
  const [pub, keys, stranger] = [await start(t), await createKeys(), await createKeys()]
  const { origin, invitation } = pub
  const login = loginOf(pub, keys, { invitation })
  const challenge = await login.json('/club/challenge', { identity: stranger.id })
  const photo = { by: keys.id, id: '0'.repeat(32), hash: 'a' }
  const samples: [method: string, path: string, fields: object][] = [
    ['POST', '/club/challenge', { identity: stranger.id }],
    ['POST', '/club/login', { identity: stranger.id, origin, challenge, signature: `${'A'.repeat(86)}==` }],
    ['POST', '/club/handover', { id: 'a', box: 'b' }],
    ['POST', '/club/handover/take', { id: 'a' }],
    ['GET', '/club/photo', photo],
    ['PUT', '/club/photo', photo],
    ['DELETE', '/club/photo', photo],
    ['GET', '/members', { invitation }]
  ]
  const failures: unknown[] = []
  const attempt = (odd: object, call: Promise<unknown>): Promise<unknown> =>
    call.catch((error) => (error instanceof Refusal && error.status < 500) || failures.push([odd, String(error)]))
  for (const [method, path, fields] of samples) {
    for (const odd of variantsOf([fields])) {
      const texts = Object.entries(odd).map(([key, value]) => [key, typeof value === 'string' ? value : JSON.stringify(value)])
      const options = { method, body: method === 'GET' ? null : JSON.stringify(odd) }
      await attempt(
        odd,
        login.fetch(`${path}?${new URLSearchParams(texts as [string, string][])}`, options).then((one) => one.text())
      )
    }
  }
  for (const odd of variantsOf([{ invitation: 'a', pass: 'b' }])) await attempt(odd, loginOf(pub, stranger, odd).json('/club/me'))
  t.deepEqual([failures, await tryLogin(pub, keys), await tryLogin(pub, stranger)], [[], 'in', 'uninvited'])
})
