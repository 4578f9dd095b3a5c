/**
 * Tests the examples that carry a store over existing networks: in each, two hosts share a counter.
 * Their packages are installed separately, because most contributors do not need them.
 */
import { spawn, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import test from 'tape'
import { lack } from '../support/lack.js'
import { freePort } from '../support/loopback.js'
import { Program } from '../support/program.js'
import { lendDependencies, projectWithExamples } from '../support/user-project.js'

const folder = 'example/networks'
const installed = existsSync(new URL(`../../${folder}/node_modules`, import.meta.url))
  ? null
  : `the packages of ${folder} are not installed: npm ci --prefix ${folder}`
const server = spawnSync('nats-server', ['--version']).status === 0 ? null : 'there is no nats-server'
const project = projectWithExamples('networks')
lendDependencies(project, folder)

for (const file of ['multiserver.mjs', 'secret-stack.cjs', 'hyperswarm.cjs', 'hyperswarm-signed.cjs', 'libp2p.mjs']) {
  test(`two stores count together in ${folder}/${file}`, { skip: lack(installed) }, async (t) => {
    const program = new Program(t, `${project}/networks/${file}`)
    t.deepEqual(await program.end, { code: 0, signal: null }, program.err)
    t.equal(program.out, 'alpha 5, beta 5\n')
  })
}

test(`two hosts count together in ${folder}/nats.mjs`, { skip: lack(installed ?? server) }, async (t) => {
  const port = await freePort()
  const nats = spawn('nats-server', ['-a', '127.0.0.1', '-p', String(port)], { stdio: ['ignore', 'ignore', 'pipe'] })
  t.teardown(() => nats.kill())
  await new Promise<void>((resolve) =>
    nats.stderr.setEncoding('utf8').on('data', (text: string) => {
      if (text.includes('Server is ready')) resolve()
    })
  )
  const program = new Program(t, `${project}/networks/nats.mjs`, `nats://127.0.0.1:${port}`)
  t.deepEqual(await program.end, { code: 0, signal: null }, program.err)
  t.equal(program.out, 'alpha 5, beta 5\n')
})
