/**
 * Upgrades a running fleet of the released version to today's, host by host and under writes, and downgrades it the same way. Commands of one version
 * ask hosts of the other.
 */
import { once } from 'node:events'
import { appendFileSync, renameSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import test from 'tape'
import { env, program, run } from '../support/built.js'
import { scratchFolder } from '../support/scratch.js'
import { freePorts, Replica } from '../support/fleet.js'
import { forEachRelease, node } from '../support/released.js'
import { Process, until } from '../support/processes.js'

forEachRelease('an upgrade', (project, version) => {
  const old = project.path('dist/cli/pull-gossip.js')

  test(`a fleet keeps exact counts when it is upgraded from ${version} and downgraded, host by host`, async (t) => {
    const ports = await freePorts(6)
    const [tcp, http] = [ports.slice(0, 3).map((port) => `tcp://127.0.0.1:${port}`), ports.slice(3)]
    const folder = scratchFolder()
    const replicaOf = (file: string, i: number): Replica =>
      new Replica(t, `r${i}`, [process.execPath, file, 'host', '--host', `r${i}`], {
        ...env,
        PULL_GOSSIP_HTTP: String(http[i]),
        PULL_GOSSIP_HTTP_WRITE: '1',
        PULL_GOSSIP_LISTEN: tcp[i],
        PULL_GOSSIP_CONNECT: tcp.filter((uri) => uri !== tcp[i]).join(),
        PULL_GOSSIP_JOURNAL: join(folder, `r${i}`)
      })
    const fleet = [0, 1, 2].map((i) => replicaOf(old, i))
    let total = 0
    const write = async (to: readonly Replica[]): Promise<void> => {
      for (let i = 0; i < 20; i += 1) {
        await to[i % to.length]?.add(i)
        total += i
      }
    }
    const agree = async (when: string): Promise<void> => {
      let counts: number[] = []
      await until('all agree', async () => {
        counts = await Promise.all(fleet.map((replica) => replica.count()))
        return counts.every((count) => count === total) ? true : null
      }).catch(() => null)
      t.deepEqual(counts, [total, total, total], when)
    }
    await Promise.all(fleet.map((replica) => replica.start()))
    await write(fleet)
    for (const file of [program, old]) {
      for (const [i, before] of [...fleet.entries()]) {
        t.equal(await before.end('SIGTERM'), 0)
        const others = fleet.filter((one) => one !== before)
        const after = fleet[i] = replicaOf(file, i)
        await Promise.all([after.start(), write(others)])
        await write([after])
        await agree(`r${i} ${file === old ? 'goes back' : 'is upgraded'}`)
      }
    }
    for (const replica of fleet) t.equal(await replica.end('SIGTERM'), 0)
  })

  test(`each line of a rotating log is counted once when ${version} and today's version take turns`, async (t) => {
    const folder = scratchFolder()
    const log = join(folder, 'app.log')
    let lines = 0
    for (
      const [i, [of, by]] of ([[old, old], [program, old], [program, program], [old, program], [old, old]] as const).entries()
    ) {
      const counting = new Process(
        t,
        [process.execPath, of, 'host', '--host', 'counting', '--journal', join(folder, 'journal')],
        env
      )
      await counting.says(/its socket is/)
      for (const rotates of [false, true]) {
        appendFileSync(log, '{"status":200}\n'.repeat(i + 2))
        lines += i + 2
        if (rotates) {
          renameSync(log, `${log}.1`)
          appendFileSync(log, '{"status":200}\n')
          lines += 1
        }
        const { code, err } = await node([by, 'count', log, '--by', 'status', '--name', 'app', '--host', 'counting'], env)
        t.equal(code, 0, err)
      }
      t.equal(
        (await run(['counter', 'get', 'app/200', '--host', 'counting'])).out,
        `${lines}\n`,
        `${of === old ? 'released' : "today's"} host, ${by === old ? 'released' : "today's"} command`
      )
      counting.signal('SIGTERM')
      t.deepEqual(await counting.end(), { code: 0, signal: null })
    }
  })
})

test('advises a restart when a host of another version refuses a request, unless the refusal has a reason of its own', async (t) => {
  let code = ''
  const host = createServer(({ url }, response) => {
    if (url === '/stats') response.end(JSON.stringify({ host: 'before', version: '0.16.0' }))
    else response.writeHead(400).end(JSON.stringify({ code, message: 'no.' }))
  }).listen(0, '127.0.0.1')
  t.teardown(() => host.close())
  await once(host, 'listening')
  const url = `http://127.0.0.1:${(host.address() as AddressInfo).port}`
  for (code of ['refused', 'ERR_AMOUNT']) {
    const ran = await run(['counter', 'incr', 'calls', '--url', url])
    t.deepEqual(
      [ran.code, ran.out, /The host runs 0\.16\.0, .* restart the host/.test(ran.err)],
      [1, '', code === 'refused'],
      ran.err
    )
  }
})
