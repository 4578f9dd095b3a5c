/**
 * Runs the first server of docs/addons/without-redis.md in three processes, with the commands of that page.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildSync } from 'esbuild'
import test from 'tape'
import { createNode } from '../../addons/entries/node.js'
import { freePort } from '../support/loopback.js'
import { Program } from '../support/program.js'
import { ask, until } from '../support/requests.js'
import { blockWith, entries } from './pages.js'
import { scratchFolder } from '../support/scratch.js'

const apiCode = blockWith('docs/addons/without-redis.md', 'process.argv')
const startLines = blockWith('docs/addons/without-redis.md', 'node api.mjs alpha')

test('three processes share one count and one rate limit, and exit on SIGTERM', async (t) => {
  const folder = scratchFolder()
  const outfile = join(folder, 'api.js')
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
  buildSync({
    stdin: { contents: `process.chdir(${JSON.stringify(folder)})\n${apiCode}`, resolveDir: folder },
    alias: Object.fromEntries(Object.entries(entries()).map(([entry, [path = '']]) => [entry, path])),
    outfile,
    bundle: true,
    format: 'esm',
    platform: 'node',
    external: ['ws'],
    logLevel: 'error'
  })
  const ports = new Map<string, number>()
  for (const port of new Set(startLines.match(/\b\d{4}\b/g))) ports.set(port, await freePort())
  const commands = startLines.replace(/\b\d{4}\b/g, (port) => String(ports.get(port))).trim().split('\n')
  const args = commands.map((command) => command.split(' ').slice(2, -1))
  const programs = args.map((one) => new Program(t, outfile, ...one))
  const watchers = args.map(([host, , listen = '']) => createNode({ host: `watcher of ${host}`, connect: listen }))
  t.teardown(() => Promise.all(watchers.map((watcher) => watcher.close())))
  await until(() => watchers.every(({ store }) => store.coherent) || programs.some(({ err }) => err !== ''))
  t.deepEqual(programs.map(({ err }) => err), ['', '', ''])

  const call = (i: number): ReturnType<typeof ask> => ask(Number(args[i % 3]?.[1]), '/')
  const bodies: string[] = []
  for (let i = 0; i < 60; i += 1) {
    bodies.push((await call(Math.floor(i / 20))).body)
    if (i % 20 === 19) await until(() => watchers.every(({ store }) => store.counter('calls').value === i + 1))
  }
  t.deepEqual(bodies, Array.from({ length: 60 }, (_, i) => `call ${i + 1}\n`))
  for (const i of [0, 1, 2]) t.equal((await call(i)).status, 429)

  for (const program of programs) program.signal('SIGTERM')
  for (const program of programs) t.deepEqual([await program.end, program.err], [{ code: 0, signal: null }, ''])
})
