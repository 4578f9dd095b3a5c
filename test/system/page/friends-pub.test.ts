/**
 * Tests the pub of example/friends without a browser: logins, photos, removal and restores.
 */
import { createHash, randomBytes } from 'node:crypto'
import { cpSync, rmSync, writeFileSync } from 'node:fs'
import test, { type Test } from 'tape'
import { loginText } from '../../../addons/club/shared/login.js'
import { PhotoRows } from '../../../addons/club/shared/photo-rows.js'
import { startPub, type ClubPub, type ClubPubOptions, type Login } from '../../../addons/entries/club-server.js'
import { createNode, type GossipNode } from '../../../addons/entries/node.js'
import { createKeys, followGraph, identityOf, signBytes, signed, type SsbKeys } from '../../../addons/entries/signed.js'
import { eventually } from '../../support/deadline.js'
import { scratchFolder } from '../../support/scratch.js'
import { installed } from './example.js'
import { memberIn } from './friends-pub.js'
import { operate, photosIn } from './friends.js'

type Started = ClubPub & { folder: string; link: string; origin: string; port: string }
type Photo = { id: string; hash: string; size: number; bytes: Buffer<ArrayBuffer> }
type Device = { keys: SsbKeys; login: Login; node: GossipNode; rows: PhotoRows }

const net = 'friends'
const scratch = scratchFolder()

async function start(t: Test, options: Partial<ClubPubOptions> = {}): Promise<Started> {
  const { folder = `${scratch}/${randomBytes(4).toString('hex')}` } = options
  const pub = await startPub({ net, port: 0, ...options, folder })
  t.teardown(() => pub.close())
  const link = pub.invitationLink()
  const { origin, port } = new URL(link)
  return { ...pub, folder, link, origin, port }
}

/** Closes a pub, and starts it on another port, so that no old connection is used again. */
async function restart(t: Test, pub: Started, meanwhile = (): void => {}): Promise<Started> {
  await pub.close()
  meanwhile()
  return start(t, { folder: pub.folder })
}

function restore(backup: string, folder: string): void {
  rmSync(folder, { recursive: true })
  cpSync(backup, folder, { recursive: true })
}

/** Logs in, follows the pub, and syncs, as a page does. */
async function device(t: Test, { link, port }: Started, given?: SsbKeys, limits = {}): Promise<Device> {
  const keys = given ?? await createKeys()
  const login = memberIn(link, keys)
  await login.json('/club/me')
  const graph = followGraph({ hops: 2 })
  const me = await signed({ keys, follow: graph })
  const node = createNode({ signed: me, net, limits, connect: `ws://127.0.0.1:${port}/gossip` })
  t.teardown(() => node.close())
  node.once('connect', (host) => graph.follow(identityOf(host)))
  await node.ready()
  return { keys, login, node, rows: new PhotoRows(node.store, me) }
}

function photoOf(size = 100, start = 'ffd8ff'): Photo {
  const bytes = Buffer.concat([Buffer.from(start, 'hex'), randomBytes(size - start.length / 2)])
  return { id: randomBytes(16).toString('hex'), hash: createHash('sha256').update(bytes).digest('hex'), size, bytes }
}

const statusOf = (request: Promise<unknown>): Promise<unknown> =>
  request.then(() => 200, (error: { status: number }) => error.status)
const pathOf = (by: string, { id, hash }: Photo): string => `/club/photo?${new URLSearchParams({ by, id, hash })}`
const upload = (login: Login, photo: Photo, by = ''): Promise<unknown> =>
  statusOf(login.fetch(pathOf(by, photo), { method: 'PUT', body: photo.bytes }))
const send = (url: string, body: unknown): Promise<Response> => fetch(url, { method: 'POST', body: JSON.stringify(body) })

test('takes a challenge once, for a minute, and only with the origin of its settings', async (t) => {
  const { origin, link } = await start(t)
  const [keys, other] = [await createKeys(), await createKeys()]
  async function signedLogin(signedOrigin = origin, signer = keys): Promise<object> {
    const challenge = await (await send(`${origin}/club/challenge`, { identity: keys.id })).json() as string
    const signature = await signBytes({ keys: signer, ...loginText(net, signedOrigin, challenge) })
    return { identity: signer.id, origin, challenge, signature, invitation: link.split('=')[1] }
  }
  const tryOut = async (login: unknown): Promise<number> => (await send(`${origin}/club/login`, login)).status

  const login = await signedLogin()
  for (let i = 0; i < 20; i += 1) await send(`${origin}/club/challenge`, { identity: keys.id })
  t.deepEqual(
    (await Promise.all([tryOut(login), tryOut(login)])).sort(),
    [200, 401],
    "others' challenges do not end it, but a use does"
  )
  t.equal(await tryOut(await signedLogin('https://other.example')), 400, 'a login that another site has passed on')
  t.equal(await tryOut(await signedLogin(origin, other)), 400, "another identity's challenge")
  for (const body of [null, 7, { origin, challenge: {} }]) t.match(String(await tryOut(body)), /^40[01]$/)

  const [late, { now }] = [await signedLogin(), Date]
  const member = memberIn(link, keys)
  await member.json('/club/me')
  Date.now = () => now() + 60_001
  t.equal(await tryOut(late).finally(() => Date.now = now), 401, 'a challenge after a minute')
  const wrong = memberIn(link, keys, { origin: 'https://other.example', base: origin })
  t.match(await wrong.json('/club/me').catch(String) as string, /"origin" \(--origin\)/)
})

test('refuses strangers, and a member beyond membersMax', async (t) => {
  const pub = await start(t, { membersMax: 1, routes: { 'GET /who': ({ member }: { member: string }) => member } })
  const ann = await device(t, pub)
  const photo = photoOf()
  await upload(ann.login, photo)
  t.equal(await ann.login.json('/who'), ann.keys.id)
  for (const path of ['/who', pathOf(ann.keys.id, photo)]) t.equal((await fetch(pub.origin + path)).status, 401)
  const keys = await createKeys()
  const { pass } = await ann.login.json<{ pass: string }>('/club/me')
  t.equal(await upload(memberIn(`${pub.origin}#invitation=wrong&pass=${pass}`, keys), photoOf()), 403)
  t.match(await memberIn(pub.link, keys).json('/who').catch(String) as string, /--members-max/)
  t.equal(await statusOf(ann.login.json('/club/operator/new-invitation', {})), 403, 'a member is no operator')

  ann.node.store.register(`${ann.keys.id}/name`).write('Ann')
  await ann.node.store.settled()
  const stranger = createNode({
    net,
    signed: await signed({ keys, follow: 'all' }),
    connect: `ws://127.0.0.1:${pub.port}/gossip`
  })
  t.teardown(() => stranger.close())
  t.equal(await new Promise((done) => stranger.once('backoff', (_, { error }) => done(error?.code))), 'ERR_RIGHT')
  t.deepEqual(stranger.store.names(''), [], 'the stranger has got no post')
})

test('refuses a photo that is too large, damaged, of another type, or over the quota, and keeps the others', async (t) => {
  const pub = await start(t, { quotaBytes: 2_040_000 })
  const [ann, bob] = [await device(t, pub), await device(t, pub)]
  const photo = photoOf(2_000_000)
  t.equal(await upload(ann.login, photoOf(2_000_001)), 413)
  t.equal(await upload(ann.login, photo), 200)
  t.equal(await upload(ann.login, photo), 200, 'a repeated upload is no error')
  t.equal(await upload(ann.login, { ...photoOf(), hash: photo.hash }), 400)
  t.equal(await upload(ann.login, { ...photoOf(), id: '../keys.json' }), 400)
  t.equal(await upload(ann.login, photoOf(100, '3c737667')), 415)
  t.equal(await upload(ann.login, { ...photoOf(), id: photo.id }), 409)
  t.deepEqual((await Promise.all([1, 2, 3].map(() => upload(ann.login, photoOf())))).sort(), [200, 200, 507])

  t.equal(await upload(bob.login, { ...photoOf(), id: photo.id }, ann.keys.id), 200, "Bob's upload goes under Bob")
  bob.rows.delete(photo.id)
  await eventually(() => photosIn(pub.folder).length === 3)
  const response = await bob.login.fetch(pathOf(ann.keys.id, photo))
  t.ok(photo.bytes.equals(Buffer.from(await response.arrayBuffer())), "Bob has neither replaced nor deleted Ann's photo")
  t.deepEqual(['content-type', 'x-content-type-options'].map((name) => response.headers.get(name)), ['image/jpeg', 'nosniff'])
})

test('does not let a deleted photo come back from a device, a crash or a backup', async (t) => {
  let pub = await start(t)
  const [ann, bob] = [await device(t, pub), await device(t, pub)]
  const [deleted, slow, rowless, bobs] = [photoOf(), photoOf(), photoOf(), photoOf()]
  for (const photo of [deleted, rowless]) await upload(ann.login, photo)
  await upload(bob.login, bobs)
  const [backup, path = ''] = [`${pub.folder}-backup`, photosIn(pub.folder).find((one) => one.endsWith(deleted.id))]
  // A backup leaves out the journal's lock.
  cpSync(pub.folder, backup, { recursive: true, filter: (one) => !one.endsWith('lock') })
  const hasOnlyRowless = (): boolean => photosIn(pub.folder).map((one) => one.slice(-32)).join() === rowless.id

  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>()
  const uploading = statusOf(ann.login.fetch(pathOf('', slow), { method: 'PUT', body: readable, duplex: 'half' }))
  const writer = writable.getWriter()
  await writer.write(slow.bytes)
  for (const { id } of [deleted, slow]) ann.rows.delete(id)
  bob.rows.deleteAccount()
  await eventually(hasOnlyRowless)
  await ann.node.store.settled()
  await writer.close()
  t.equal(await uploading, 410, 'an upload that has begun before the deletion')
  t.equal(await upload(ann.login, deleted), 410, 'a device that has missed the deletion')
  t.equal(await upload(bob.login, photoOf()), 410, 'a deleted account')

  await eventually(() => bob.node.store.register(`${ann.keys.id}/photos/${deleted.id}`).value === false)
  pub = await restart(t, pub, () => writeFileSync(path, deleted.bytes))
  t.ok(hasOnlyRowless(), 'a start deletes the file that a crash has left')
  pub = await restart(t, pub, () => restore(backup, pub.folder))
  t.equal(photosIn(pub.folder).length, 3)
  bob.node.connect(`ws://127.0.0.1:${pub.port}/gossip`)
  t.ok(await eventually(hasOnlyRowless), "any member's device brings the tombstones, and a missing row deletes nothing")
})

test('deletes a photo from a second device while the share is full', async (t) => {
  const pub = await start(t)
  const phone = await device(t, pub)
  const [laptop, photo] = [await device(t, pub, phone.keys, { authorBytesMax: 100_000 }), photoOf()]
  phone.rows.add(photo)
  await upload(phone.login, photo)
  const { store } = phone.node
  for (let i = 0; store.statistics().bytes < 85_000; i += 1) store.register(`${phone.keys.id}/${i}`).write('x'.repeat(700))
  await eventually(() => laptop.node.store.statistics().bytes >= 85_000)
  t.throws(() => laptop.node.store.register(`${phone.keys.id}/more`).write(0), /ERR_FULL/)
  laptop.rows.delete(photo.id)
  t.ok(await eventually(() => photosIn(pub.folder).length === 0))
})

test("ends a removed member's login and connection, and serves nothing of theirs", async (t) => {
  const pub = await start(t)
  const run = (...words: string[]): Promise<string> => operate(installed('friends'), ...words, '--data', pub.folder).catch(String)
  const [ann, bob, photo] = [await device(t, pub), await device(t, pub), photoOf()]
  for (const { node, keys } of [ann, bob]) node.store.register(`${keys.id}/name`).write('Bo\u001b[2J')
  ann.node.store.set(`${ann.keys.id}/friends`).add(bob.keys.id)
  await Promise.all([upload(bob.login, photo), ann.node.store.settled(), bob.node.store.settled()])
  t.match(await run('members'), /^(@\S+ Bo\?\[2J\n){2}$/)
  t.match(await run('remove', 'Bo\u001b[2J'), /2 members have that name/)

  const ended = new Promise((done) => bob.node.once('backoff', (_, { error }) => done(error?.code)))
  t.match(await run('remove', bob.keys.id.slice(0, 7)), /^Removed/)
  t.equal(await ended, 'ERR_RIGHT')
  t.equal(await statusOf(bob.login.json('/club/photos')), 410)
  t.equal(await statusOf(ann.login.fetch(pathOf(bob.keys.id, photo))), 404)
  t.deepEqual([photosIn(pub.folder), pub.store.names(bob.keys.id)], [[], []])
  t.equal(await statusOf(memberIn(pub.link, await createKeys()).json('/club/me')), 403, 'the old invitation has ended')
  await pub.close()
  t.match(await run('members'), /No pub is running/)
})

test('refuses to start without its keys, so that a replaced invitation stays ended', async (t) => {
  const pub = await start(t)
  await pub.close()
  for (const name of ['keys.json', 'journal']) {
    rmSync(`${pub.folder}/${name}`, { recursive: true })
    t.match(await start(t, { folder: pub.folder }).then(() => 'started', String), /keys\.json is missing/)
  }
})

test('does not gain an author with each start', async (t) => {
  let pub = await start(t)
  await (await device(t, pub)).node.close()
  pub = await restart(t, pub)
  const { authors } = pub.store.statistics()
  for (let i = 0; i < 3; i += 1) pub = await restart(t, pub)
  t.equal(pub.store.statistics().authors, authors)
})
