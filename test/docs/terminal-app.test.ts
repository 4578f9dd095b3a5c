/**
 * Runs the app and the pub of example/terminal with the installed package, by the commands of
 * docs/guide/social-app.md.
 */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { connect, createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { createStore } from '../../index.js'
import { createNode } from '../../addons/entries/node.js'
import { records } from '../../addons/entries/records.js'
import { createKeys, followGraph, signed } from '../../addons/entries/signed.js'
import { env, program } from '../support/built.js'
import { deadlineMs } from '../support/deadline.js'
import { chunksOf } from '../support/exports.js'
import { freePort } from '../support/loopback.js'
import { Process, until } from '../support/processes.js'
import { openToday } from '../support/released.js'
import { blockWith, root } from './pages.js'
import { closeAtEnd } from '../support/nodes.js'

const today = openToday()
const files = ['app.mjs', 'pub.mjs', 'peer.mjs']
const commands = blockWith('docs/guide/social-app.md', 'node pub.mjs ANN')
const isConfirmed = /The pub has everything/

/** A reader's folder with the three files. It is the current folder until the test ends. */
class Folder {
  private constructor(private readonly t: Test, readonly address: string) {}

  static async enter(t: Test): Promise<Folder> {
    process.chdir(mkdtempSync(join(today.folder, 'terminal-')))
    t.teardown(() => process.chdir(root))
    for (const file of files) writeFileSync(file, readFileSync(`${root}example/terminal/${file}`))
    return new Folder(t, `tcp://127.0.0.1:${await freePort()}`)
  }

  start(...args: string[]): Process {
    return new Process(this.t, [process.execPath, ...args], { ...env, PUB: this.address }, 'pipe')
  }

  async startPub(...members: string[]): Promise<Process> {
    const pub = this.start('pub.mjs', ...members)
    await pub.says(/Listening/)
    return pub
  }

  /** Runs a program to the end of its input. */
  run(args: string[], input = ''): { status: number | null; stdout: string; stderr: string } {
    return spawnSync(process.execPath, args, { env: { ...env, PUB: this.address }, input, encoding: 'utf8', timeout: deadlineMs })
  }
}

async function identityOf(app: Process): Promise<string> {
  return (await app.says(/^You are (\S+)\n/m))[1] ?? ''
}

/** Types a line, and resolves with all that the app prints up to the answer. */
async function type(app: Process, line: string, answer: RegExp): Promise<string> {
  const from = app.text.length
  app.type(`${line}\n`)
  await until(`the answer ${answer} to "${line}"`, () => answer.test(app.text.slice(from)))
  return app.text.slice(from)
}

async function kill(running: Process): Promise<void> {
  running.signal('SIGKILL')
  await running.end()
}

const postsIn = (text: string): string[] => text.match(/^@\S+: .*$/gm) ?? []

test('has the right timeline after offline posts, restarts and a killed pub', async (t) => {
  const folder = await Folder.enter(t)
  const [annArgs = [], bobArgs = [], pubArgs = []] = commands.split('\n').map((line) => line.split(' ').slice(1))
  const [ann, bob] = [folder.start(...annArgs), folder.start(...bobArgs)]
  const [annId, bobId] = [await identityOf(ann), await identityOf(bob)]
  const pub = folder.start(...pubArgs.map((arg) => arg.replace('ANN', annId).replace('BOB', bobId)))
  await pub.says(/Members: 2/)
  await Promise.all([ann, bob].map((app) => app.says(isConfirmed)))
  await type(ann, 'post Soup at noon?', isConfirmed)
  await type(bob, `follow ${annId}`, /: Soup at noon\?/)
  await type(bob, 'post Yes!', /: Yes!\n[^]*The pub has everything/)

  await kill(pub)
  await ann.says(/Online[^]*Offline/)
  await type(ann, 'post Make it one', /Saved here/)
  await kill(ann)
  const annAgain = folder.start(...annArgs)
  t.equal(await identityOf(annAgain), annId)
  await annAgain.says(/: Make it one\n/)
  t.deepEqual(postsIn(annAgain.text), [`${annId}: Soup at noon?`, `${annId}: Make it one`], 'offline, and without strangers')

  const pubAgain = await folder.startPub()
  t.match(pubAgain.text, /Members: 2/)
  await Promise.all([annAgain.says(isConfirmed), bob.says(/: Make it one\n/)])
  const all = [`${annId}: Soup at noon?`, `${bobId}: Yes!`, `${annId}: Make it one`]
  t.deepEqual(postsIn(bob.text), all, 'each post appears once')
  for (const app of [annAgain, bob]) app.type('quit\n')
  pubAgain.signal('SIGINT')
  t.deepEqual([(await annAgain.end()).code, (await bob.end()).code], [0, 0])
  await pubAgain.end()
  t.deepEqual(postsIn(folder.run(bobArgs).stdout), all, 'the journal has the timeline')

  await folder.startPub()
  const { stdout } = folder.run(annArgs, `follow ${bobId}\n`)
  t.match(stdout, isConfirmed, 'a piped command is sent before the app ends')
  t.deepEqual(postsIn(folder.run(annArgs).stdout), all, 'the pub has kept the post of Bob, who is away')
})

test('prints no error when its first sync ends while it quits', async (t) => {
  const folder = await Folder.enter(t)
  const offline = folder.run(['app.mjs', 'ann'], `post ${'x'.repeat(10_000)}\n`)
  await folder.startPub(/^You are (\S+)/.exec(offline.stdout)?.[1] ?? '')
  // This proxy lets the handshake through, and holds the post back.
  let release = (): void => {}
  const proxy = createServer((near) => {
    const far = connect(Number(new URL(folder.address).port), '127.0.0.1')
    near.on('error', () => {}).on('data', () => {
      if (near.bytesRead > 5_000 && far.writableCorked === 0 && !ann.text.includes('hops: 0')) far.cork()
    })
    near.pipe(far.on('error', () => {})).pipe(near)
    release = () => far.uncork()
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void proxy.close())
  const PUB = `tcp://127.0.0.1:${(proxy.address() as AddressInfo).port}`
  const ann = new Process(t, [process.execPath, 'app.mjs', 'ann'], { ...env, PUB }, 'pipe')
  ann.type('people\nquit\n')
  await ann.says(/hops: 0/)
  release()
  t.equal((await ann.end()).code, 0)
  t.doesNotMatch(ann.text.replace(/x{9,}/, ''), /ERR_CLOSED/)
})

test('says so at both ends when the pub follows nobody', async (t) => {
  const folder = await Folder.enter(t)
  await (await folder.startPub()).says(/follows nobody, so it relays nothing/)
  const ann = folder.start('app.mjs', 'ann')
  await ann.says(isConfirmed)
  t.doesNotMatch(await type(ann, 'post Anybody?', /does not follow/), isConfirmed)
})

test("shows a stranger's post as one line of plain text, hides malformed ones, and blocks the stranger", async (t) => {
  const [folder, keys] = [await Folder.enter(t), await createKeys()]
  const ann = folder.start('app.mjs', 'ann')
  const annId = await identityOf(ann)
  await folder.startPub(annId, keys.id)
  const eve = createNode({ signed: await signed({ keys, follow: [] }), net: 'lunch', connect: folder.address })
  t.teardown(() => closeAtEnd(eve))
  for (const text of [7, { a: 1 }, `a\u001b[2J\u009bb\r\n${annId}: c\u2028d\u202ee 👩‍🍳`])
    records(eve.store, 'post/').insert({ text })
  await eve.store.settled()
  await type(ann, `  Follow   ${keys.id} `, /👩‍🍳\n/)
  t.deepEqual(postsIn(ann.text), [`${keys.id}: a [2J b ${annId}: c d e 👩‍🍳`])
  await type(ann, `block ${keys.id}\npeople`, /is blocked/)
  await type(ann, 'timeline', /No posts yet/)
  await type(ann, `unblock ${keys.id}\nfollow ${keys.id}`, /👩‍🍳\n/)
})

test("serves all of a member's friends, although they are more than the default reachMax", async (t) => {
  const [folder, keys, graph] = [await Folder.enter(t), await createKeys(), followGraph()]
  await folder.startPub(keys.id)
  const member = createNode({ signed: await signed({ keys, follow: graph }), net: 'lunch', connect: folder.address })
  const otherPub = createNode({ signed: await signed({ keys: await createKeys(), follow: 'all' }), net: 'lunch' })
  t.teardown(() => Promise.all([member, otherPub].map((node) => closeAtEnd(node))))
  const friendCount = 501
  for (let i = 0; i < friendCount; i += 1) {
    const friendKeys = await createKeys()
    const friend = createStore({ signed: await signed({ keys: friendKeys, follow: [] }), net: 'lunch' })
    records(friend, 'post/').insert({ text: 'Soup at noon?' })
    await otherPub.store.importFrom(await chunksOf(friend))
    await closeAtEnd(friend)
    graph.follow(friendKeys.id)
  }
  otherPub.connect(folder.address)
  const posts = records(member.store, 'post/')
  await until('the member has the post of each friend', () => posts.value.length === friendCount)
  t.equal(posts.value.length, friendCount)
})

test('names the cause of each mistake, and keeps the secret key private', async (t) => {
  const folder = await Folder.enter(t)
  const ann = folder.start('app.mjs', 'ann')
  await ann.says(/Offline: .*ECONNREFUSED/)
  await type(ann, 'follow bob', /must be an identity/)
  await type(ann, 'post', /Type your text/)
  await type(ann, 'hello', /^Type: post TEXT/m)
  await folder.startPub()
  const secret = readFileSync('data/ann/secret', 'utf8')
  if (process.platform !== 'win32') t.equal(statSync('data/ann/secret').mode & 0o777, 0o600)

  function fails(args: string[], cause: RegExp): void {
    const { status, stderr } = folder.run(args)
    t.deepEqual([status, stderr.trim().split('\n').length], [1, 1], stderr)
    t.match(stderr, cause)
  }
  fails(['app.mjs'], /node app\.mjs ann/)
  fails(['app.mjs', 'ann'], /ERR_LOCKED/)
  await kill(ann)
  writeFileSync('data/ann/secret', secret.slice(0, -1))
  fails(['app.mjs', 'ann'], /secret is damaged/)
})

test('starts with a secret file of the CLI, also when an editor has saved it', async (t) => {
  const folder = await Folder.enter(t)
  const identity = folder.run([program, 'identity', 'ann.secret']).stdout.trim()
  const text = readFileSync('ann.secret', 'utf8')
  const forms = {
    plain: text,
    windows: `\ufeff${text.replaceAll('\n', '\r\n')}`,
    remarks: text.replace('{', '  # Ann\n{ # laptop')
  }
  for (const [name, form] of Object.entries(forms)) {
    mkdirSync(`data/${name}`, { recursive: true })
    writeFileSync(`data/${name}/secret`, form)
    t.equal(await identityOf(folder.start('app.mjs', name)), identity, name)
  }
})

test("works with the CLI's pub", async (t) => {
  const folder = await Folder.enter(t)
  const ann = folder.start('app.mjs', 'ann')
  writeFileSync('members.txt', `${await identityOf(ann)}\n`)
  await ann.says(/Offline/)
  await type(ann, 'post Hello', /Saved here/)
  folder.run([program, 'identity', 'pub.secret'])
  const flags = '--host pub --net lunch --identity-file pub.secret --follow-file members.txt --listen'.split(' ')
  folder.start(program, 'host', ...flags, folder.address)
  await ann.says(isConfirmed)
})
