/**
 * Runs example/scuttlebutt and the code of docs/guide/social-app.md, with the built package and the
 * versions that the page names.
 */
import { execFile } from 'node:child_process'
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { runInNewContext } from 'node:vm'
import test from 'tape'
import { createRooms } from '../../../addons/entries/rooms.js'
import { blockWith, root } from '../../docs/pages.js'
import { deadlineMs } from '../../support/deadline.js'
import { until } from '../../support/nodes.js'
import { openToday } from '../../support/released.js'
import { bare, dial, folder, skip } from './support.js'

test('prints what the manual says at a first and a second start, and ends by itself', { skip }, async (t) => {
  const project = join(folder, 'manual')
  mkdirSync(join(project, 'node_modules'), { recursive: true })
  symlinkSync(openToday().path(''), join(project, 'node_modules/pull-gossip'), 'junction')
  for (
    const [, name = '', version] of blockWith('docs/guide/social-app.md', 'npm install secret-stack').matchAll(/(\S+)@(\S+)/g)
  ) {
    const installed = `${root}test/system/ssb/node_modules/${name === 'secret-stack' ? 'secret-stack-6' : name}`
    t.equal((JSON.parse(readFileSync(`${installed}/package.json`, 'utf8')) as { version: string }).version, version, name)
    symlinkSync(installed, join(project, 'node_modules', name), 'junction')
  }
  const code = readFileSync(`${root}example/scuttlebutt/app.cjs`, 'utf8')
  writeFileSync(join(project, 'app.cjs'), code)
  for (const start of ['first', 'second']) {
    const ran = await promisify(execFile)(process.execPath, ['app.cjs'], { cwd: project, timeout: deadlineMs })
    t.equal(ran.stdout, /\/\/ prints: (.*\n)/.exec(code)?.[1], `the ${start} start`)
    t.doesNotMatch(ran.stderr, /pull-gossip/)
  }
})

test("replicates a room between its members with the manual's lines", { skip }, async (t) => {
  const code = blockWith('docs/guide/social-app.md', 'function carryGroups')
  const peers = await Promise.all([bare(t, {}, { follow: [] }), bare(t, {}, { follow: [] })])
  const [here, there] = await Promise.all(peers.map(async (peer, i) => {
    const source = `${code.replace("'laptop'", `'laptop${i}'`)}; carryGroups`
    const carryGroups = runInNewContext(source, { require: () => ({ createRooms }) }) as (
      ...args: unknown[]
    ) => ReturnType<typeof createRooms>
    const rooms = await carryGroups(peer, join(folder, `member${i}`), () => new Set(peers.map(({ id }) => id)))
    return (await rooms.open('lunch')).counter('soup')
  }))
  here?.increment()
  await dial(...peers)
  await until('the count had arrived', () => there?.value === 1)
  t.equal(here?.value, 1)
})

test('shows the code for hyperswarm that test/docs/networks.test.ts runs', (t) => {
  const code = blockWith('docs/guide/social-app.md', 'swarm.on(').replace(/^import .*\n/gm, '').trim()
  t.ok(readFileSync(`${root}example/networks/hyperswarm-signed.cjs`, 'utf8').includes(code))
  t.end()
})
