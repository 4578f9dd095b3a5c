/**
 * CPU of the first import of a package, in a process that has done nothing else.
 */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { Bench } from '../bench.js'
import type { Outcome } from '../figures.js'

const folder = fileURLToPath(new URL('..', import.meta.url))
const entry = (path: string): string => new URL(`../../dist/node/${path}`, import.meta.url).href

const packages = {
  'pull-gossip': entry('index.js'),
  'pull-gossip/node': entry('entries/node.js'),
  'yjs': 'yjs',
  'automerge': '@automerge/automerge',
  'NATS': '@nats-io/transport-node',
  'Redis': 'redis'
}

const code = (name: string): string => `
const before = process.cpuUsage()
await import(${JSON.stringify(name)})
const { user, system } = process.cpuUsage(before)
console.log((user + system) / 1e3)`

export async function imports(bench: Bench): Promise<Outcome> {
  const present = Object.entries(packages).filter(([, name]) =>
    name.startsWith('file:') || existsSync(`${folder}node_modules/${name}`)
  )
  const { figures, notes } = await bench.interleaved(present.map(([name]) => name), 'CPU-ms', async (name) => {
    const given = packages[name as keyof typeof packages]
    const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', code(given)], { cwd: folder })
    return Number(stdout)
  })
  return { row: 'import', title: 'the first import of a package', figures: [...figures.values()], notes, verdicts: [] }
}
