/**
 * Runs the issue tracker of example/terminal as real processes, copied out of the installed package by the
 * command of docs/guide/social-app.md.
 */
import { spawnSync } from 'node:child_process'
import { appendFileSync, existsSync, mkdtempSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { blockWith, root } from '../../docs/pages.js'
import { deadlineMs } from '../../support/deadline.js'
import { lack } from '../../support/lack.js'
import { freePort } from '../../support/loopback.js'
import { Process, until } from '../../support/processes.js'
import { scratchFolder } from '../../support/scratch.js'

// By its address: what is compiled elsewhere does not have it beside itself.
const { cleanEnv, install, pack, sh } = await import(
  new URL('../../support/package.mjs', import.meta.url).href
) as typeof import('../../support/package.mjs')

const [copy = '', npmInstall = ''] = blockWith('docs/guide/social-app.md', 'example/terminal').split('\n')
const packages = npmInstall.split(' ').slice(2).map((name) => ({
  name,
  path: ['.', 'test/system/streams'].map((at) => join(root, at, 'node_modules', name)).find(existsSync)
}))
const skip = lack(packages.every(({ path }) => path) ? null : 'secret-handshake is not installed: npm ci in test/system/streams')
const folder = scratchFolder()
const project = join(folder, 'project')
if (skip === false) {
  install(process.env['TARBALL'] ?? pack(folder), project)
  for (const { name, path = '' } of packages) symlinkSync(path, join(project, 'node_modules', name), 'junction')
  sh(copy, project)
}
const app = [process.execPath, join(project, 'tracker/app.ts')] as const

/** Makes a new folder the current one until the test ends. */
function enterFolder(t: Test): void {
  process.chdir(mkdtempSync(join(folder, 'team-')))
  t.teardown(() => process.chdir(root))
}

function run(name: string, input = ''): { status: number | null; stdout: string; stderr: string } {
  return spawnSync(app[0], [app[1], name], { env: cleanEnv, input, encoding: 'utf8', timeout: deadlineMs })
}

/** Adds the line that a first start prints to members.txt. */
async function addMember(name: string, listens = false): Promise<void> {
  appendFileSync('members.txt', `${run(name).stdout.trim()}${listens ? ` 127.0.0.1:${await freePort()}` : ''}\n`)
}

async function start(t: Test, name: string): Promise<Process> {
  const running = new Process(t, [...app, name], cleanEnv, 'pipe')
  await running.says(/^Type: /m)
  return running
}

/** Types lines, and resolves with all that the app prints up to the answer. */
async function type(running: Process, lines: string, answer: RegExp): Promise<string> {
  const from = running.text.length
  running.type(`${lines}\n`)
  await until(`the answer ${answer} to "${lines}"`, () => answer.test(running.text.slice(from)))
  return running.text.slice(from)
}

test('lets the assignee close an issue through a third member, offline and after a crash', { skip }, async (t) => {
  enterFolder(t)
  await addMember('ann', true)
  await addMember('bob', true)
  await addMember('cat')
  const [ann, bob] = [await start(t, 'ann'), await start(t, 'bob')]
  const [number] = (await type(ann, 'new The printer is on fire', /fire/)).split(' ')
  await type(ann, `assign ${number} cat\nsync`, /In sync/)
  ann.type('quit\n')
  t.deepEqual([(await ann.end()).code, ann.text.match(/Error|Warning/)], [0, null])
  await type(bob, `close ${number}`, /ERR_RIGHT/)
  await type(bob, `label ${number} urgent`, /\[urgent\]/)

  const cat = await start(t, 'cat')
  await cat.says(/open, from ann for cat: The printer is on fire \[urgent\]/)
  bob.signal('SIGKILL')
  await bob.end()
  await type(cat, `comment ${number} Toner\u001b[2J\u202e!\nclose ${number}\nread ${number}`, /cat: Toner/)
  cat.signal('SIGKILL')
  await cat.end()

  const bobAgain = await start(t, 'bob')
  const piped = run('cat', 'sync\n')
  t.deepEqual([piped.status, piped.stderr, /In sync/.test(piped.stdout)], [0, '', true], piped.stdout)
  const annAgain = await start(t, 'ann')
  for (const one of [bobAgain, annAgain]) await one.says(/closed by cat, from ann for cat: The printer is on fire \[urgent\]/)
  t.match(
    await type(annAgain, `sync\nlist\nread ${number}`, /!\n/),
    /In sync.*\n.* cat: Toner \[2J !\n$/,
    'no open issue is listed'
  )
  await type(annAgain, `reopen ${number}`, /open, from/)
  await until('Bob sees it open again', () => /closed by cat[^]*open, from ann/.test(bobAgain.text))
})

test('gives nothing to a stranger who knows the members, and takes nothing', { skip }, async (t) => {
  enterFolder(t)
  await addMember('ann', true)
  const ann = await start(t, 'ann')
  await type(ann, 'new Secret plan', /plan/)
  await addMember('eve')
  const { status, stdout } = run('eve', 'new Spam\nsync\n')
  t.deepEqual([status, /ERR_TIMEOUT/.test(stdout), /Secret/.test(stdout)], [0, true, false], stdout)
  t.doesNotMatch(await type(ann, 'list', /plan/), /Spam/)
})

test('names the cause of each mistake, and keeps the secret key private', { skip }, async (t) => {
  enterFolder(t)
  await addMember('ann')
  if (process.platform !== 'win32') t.equal(statSync('data/ann/secret').mode & 0o777, 0o600)
  const { stdout } = run('ann', 'new\nclose 7\nconstructor\n')
  t.match(stdout, /rejects the row at "title".*\n"7" is not the number.*\nType: /)
  appendFileSync('members.txt', 'bob\n')
  t.match(run('ann').stderr, /This line of members.txt .*: bob/)
  writeFileSync('data/ann/secret', readFileSync('data/ann/secret').subarray(1))
  t.match(run('ann').stderr, /secret is damaged/)
})
