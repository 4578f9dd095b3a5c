/**
 * Runs the shell commands of the docs, and compares their output with the docs.
 */
import { spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import type { Operations } from '../../cli/http/api/operation.js'
import { table } from '../../cli/http/api/table.js'
import { env, program } from '../support/built.js'
import { programOf } from '../../cli/program.js'
import { lack } from '../support/lack.js'
import { freePort } from '../support/loopback.js'
import { scratchFolder } from '../support/scratch.js'

const bin = scratchFolder()

const root = new URL('../../', import.meta.url)
const text = (path: string): string => readFileSync(new URL(path, root), 'utf8')
const blocksOf = (path: string): string[] =>
  [...text(path).matchAll(/^```sh\n(.*?)^```$/gms)].map(([, block = '']) => block).filter((block) =>
    /^(pull-gossip|curl) /m.test(block)
  )

/** Runs lines in one shell as they would be pasted there, one at once after the other. Gives what each of those in the foreground printed. */
async function shell(lines: readonly string[]): Promise<{ printed: string[]; err: string }> {
  const [tcp, http] = [await freePort(), await freePort()]
  const script = lines.map((line) => {
    const command = line.replace(/ # prints: .*$/, '').replaceAll(':4000', `:${tcp}`).replaceAll(':8080', `:${http}`)
    return command.endsWith('&') ? command.replace(/&$/, '> /dev/null &') : `${command}; echo '---'`
  })
  // As it lies in a PATH; what runs in the background is then the host itself, which can be ended.
  writeFileSync(join(bin, 'pull-gossip'), `#!/bin/sh\nexec '${process.execPath}' '${program}' "$@"\n`, { mode: 0o755 })
  const setup = "trap 'kill $(jobs -p) 2> /dev/null; wait' EXIT\n"
  const more = { PATH: `${bin}:${env['PATH'] ?? ''}` }
  const child = spawn('bash', ['-c', setup + script.join('\n')], {
    cwd: mkdtempSync(join(bin, 'cwd-')),
    env: { ...env, ...more },
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: 60_000
  })
  let [out, err] = ['', '']
  child.stdout.on('data', (chunk) => {
    out += String(chunk)
  })
  child.stderr.on('data', (chunk) => {
    err += String(chunk)
  })
  await new Promise((resolve) => child.on('close', resolve))
  return { printed: out.split('---\n').slice(0, -1).map((one) => one.trimEnd()), err }
}

const skip = lack(spawnSync('curl', ['--version']).status === 0 ? null : 'there is no curl')

for (const path of [
  'docs/operations/cli.md',
  'docs/operations/deployment.md',
  'docs/operations/count.md',
  'docs/operations/http.md',
  'docs/addons/budgets.md',
  'docs/guide/social-app.md',
  'docs/operations/years.md',
  'docs/guide/tcp.md'
]) {
  test(`the commands of ${path} print what they say`, { skip: path === 'docs/operations/http.md' && skip }, async (t) => {
    const lines = blocksOf(path).flatMap((block) => block.trimEnd().split('\n'))
    t.ok(lines.length > 3, `${lines.length} commands`)
    const { printed, err } = await shell(lines)
    t.equal(err.replace(/^created .*\.secret: .*\n/gm, ''), '')
    t.deepEqual(printed, lines.filter((line) => !line.endsWith('&')).map((line) => / # prints: (.*)$/.exec(line)?.[1] ?? ''))
  })
}

test('docs/operations/http.md names every status, and only existing routes', (t) => {
  const page = text('docs/operations/http.md')
  const routes = [...page.matchAll(/`(GET|POST|DELETE) (\/[^` ]*)`/g)]
  t.ok(routes.length > 3, `${routes.length} routes`)
  const described: Record<string, Operations> = table
  for (const [route, method = '', path = ''] of routes) {
    t.ok(method.toLowerCase() in (described[path.replace(/NAME|EVENT/, '{name}')] ?? {}), route)
  }
  const sources = readdirSync(new URL('cli/http', root), { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.ts')
  ).map((name) => text(`cli/http/${name}`)).join('\n')
  const statuses = (given: string): string[] => [...new Set(given.match(/\b(?:4\d\d|50\d)\b/g))].sort()
  t.deepEqual(statuses(page.slice(page.indexOf('## Errors'))), statuses(sources))
  t.end()
})

test('docs/operations/cli.md names every command, and only existing flags', (t) => {
  const page = text('docs/operations/cli.md')
  const known = new Set(
    programOf().commands.flatMap((command) => [command, ...command.commands]).flatMap(({ options }) =>
      options.map(({ long }) => long)
    )
  )
  for (const command of programOf().commands)
    if (!command.name().startsWith('demo-')) t.ok(new RegExp(`\\b${command.name()}\\b`).test(page), command.name())
  const named = [...page.matchAll(/(?<![-\w])--[a-z][a-z-]+/g)].map(([flag]) => flag)
  t.deepEqual(
    named.filter((flag) => !known.has(flag) && flag !== '--help' && flag !== '--version'),
    [],
    'all flags that are named'
  )
  t.end()
})
