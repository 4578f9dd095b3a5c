/**
 * Tests a club's pub on a real file system of 8 MB.
 */
import { createHash, randomBytes } from 'node:crypto'
import { appendFileSync, existsSync, readdirSync, rmSync } from 'node:fs'
import test, { type Test } from 'tape'
import { Login, operate, startPub, type Refusal } from '../../../addons/entries/club-server.js'
import { createNode } from '../../../addons/entries/node.js'
import { createKeys, signed } from '../../../addons/entries/signed.js'
import { eventually } from '../../support/deadline.js'
import { freePort } from '../../support/loopback.js'
import { slow } from '../../support/slow.js'
import { smallDisk } from '../../support/small-disk.js'
import { closeAtEnd } from '../../support/nodes.js'

const net = 'club'

/** Takes all that is free, as another program would. */
function fillDisk(disk: string): void {
  try {
    for (;;) appendFileSync(`${disk}/other`, Buffer.alloc(4096))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error
  }
}

async function member(t: Test, link: string, name: string) {
  const [[origin = '', invitation = ''], keys] = [link.split('/#invitation='), await createKeys()]
  const login = new Login({ keys, identity: keys.id, net, origin, proofs: () => ({ invitation }) })
  await login.json('/club/me')
  const node = createNode({ signed: await signed({ keys, follow: [] }), net, connect: `${origin.replace('http', 'ws')}/gossip` })
  node.on('disconnect', () => {}).on('backoff', () => {}).store.on('error', () => {})
  t.teardown(() => closeAtEnd(node))
  const row = (row: string) => node.store.register(`${keys.id}/${row}`)
  row('name').write(name)
  await node.store.settled({ peers: 1 })
  async function upload(): Promise<string> {
    const [body, id] = [Buffer.concat([Buffer.from('ffd8ff', 'hex'), randomBytes(399_997)]), randomBytes(16).toString('hex')]
    await login.fetch(`/club/photo?id=${id}&hash=${createHash('sha256').update(body).digest('hex')}`, { method: 'PUT', body })
    return id
  }
  return { identity: keys.id, login, row, upload }
}

test('takes deletions, removals and a restart when photos or another program fill the disk', slow, async (t) => {
  const disk = smallDisk(t, '8m') ?? ''
  if (disk === '') return
  const [folder, log] = [`${disk}/data`, [] as string[]]
  process.on('warning', ({ message }) => message.startsWith("The club's pub") && log.push(message))
  const photoCount = (): number =>
    readdirSync(`${folder}/photos`, { recursive: true, encoding: 'utf8' }).filter((path) => /\/[\da-f]{32}$/.test(path)).length
  const options = { net, folder, limits: { diskRetryMs: 100 }, port: await freePort() }
  let pub = await startPub(options)
  t.teardown(() => pub.close().catch(() => {})) // The disk is gone by then.
  const run = async (...words: string[]): Promise<string> => (await operate([...words, '--data', folder])).join('\n')
  const link = pub.invitationLink()
  const [ann, bob, cara] = [await member(t, link, 'Ann'), await member(t, link, 'Bob'), await member(t, link, 'Cara')]
  await member(t, link, 'Dan')
  const isWritable = (): Promise<boolean> => pub.store.settled({ disk: true }).then(() => true, () => false)
  let posts = 0
  /** Resolves with whether the pub has stored a post of 8 kB. */
  async function post(): Promise<boolean> {
    const name = `post/${posts += 1}`
    ann.row(name).write(randomBytes(4000).toString('hex'))
    await eventually(async () => pub.store.register(`${ann.identity}/${name}`).value !== undefined || !await isWritable())
    return isWritable()
  }
  /** Fills the disk, and lets the pub's own writes use up what it frees for posts. */
  async function exhaust(): Promise<void> {
    fillDisk(disk)
    do {
      while (await isWritable()) pub.store.register(`${pub.store.host.slice(0, 53)}/${posts += 1}`).write('x'.repeat(8000))
      await eventually(() => !existsSync(`${folder}/journal/journal.new`)) // A compaction gives its space back.
    } while (await isWritable())
  }

  t.comment('Photos stop first')
  const caras = await cara.upload()
  const ids: string[] = []
  const refusal = await (async () => {
    for (;;) ids.push(await bob.upload())
  })().catch((error: Refusal) => error)
  t.deepEqual([refusal.code, ids.length > 8], ['pub-full', true])
  await eventually(() => log.length >= 2)
  t.match(log.join('\n'), /takes no photos below.*\n.*refuses photos/, 'the log has warned before')
  for (let i = 0; i < 100; i += 1) if (!await post()) t.fail('a post was refused')

  t.comment('Another program fills the disk, and a tombstone still deletes its photo')
  fillDisk(disk)
  await post()
  await eventually(() => log.some((line) => line.includes('refuses posts')))
  bob.row(`photos/${ids[0]}`).write(false)
  t.ok(await eventually(() => photoCount() === ids.length))

  t.comment('Posts use up the spare space, and a request still deletes a photo')
  await exhaust()
  t.equal(await member(t, link, 'Eve').catch((error: Refusal) => error.code), 'pub-full')
  await bob.login.fetch(`/club/photo?id=${caras}`, { method: 'DELETE' })
  t.equal(photoCount(), ids.length, "nobody deletes another member's photo")
  await bob.login.fetch(`/club/photo?id=${ids[1]}`, { method: 'DELETE' })
  t.ok(await isWritable())

  t.comment('The operator removes members with and without photos, and restarts the pub')
  await exhaust()
  t.match(await run('remove', 'Dan'), /^Removed/)
  await exhaust()
  await pub.close().catch(() => {})
  fillDisk(disk)
  pub = await startPub(options)
  await exhaust()
  t.match(await run('remove', 'Bob'), /^Removed/)
  t.equal(photoCount(), 1)
  rmSync(`${disk}/other`)
  await pub.close()
  pub = await startPub(options)
  t.match(await run('members'), /^@\S+ Ann\n@\S+ Cara$/)
  t.ok(await eventually(() => pub.store.names(`${ann.identity}/post/`).length === 101), 'no post is lost')
})
