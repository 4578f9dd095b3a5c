/**
 * Two hosts that cannot talk to each other say why in their logs, at both ends, and once.
 */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect, createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { scratchFolder } from '../support/scratch.js'
import { hosted, listening, run } from '../support/built.js'
import type { Program } from '../support/program.js'
import { eventually } from '../support/deadline.js'

const lines = (host: Program, pattern: RegExp): number => host.out.split('\n').filter((line) => pattern.test(line)).length

/** Forwards connections to `target`. `retried` resolves when three have ended, and the dialler has begun a fourth. */
async function relayTo(t: Test, target: string): Promise<{ uri: string; retried: () => Promise<unknown> }> {
  let dials = 0
  const relay = createServer({ allowHalfOpen: true }, (far) => {
    dials += 1
    const near = connect({ port: Number(new URL(target).port), host: '127.0.0.1', allowHalfOpen: true })
    far.on('error', () => near.end()).pipe(near).on('error', () => far.end()).pipe(far)
  })
  t.teardown(() => relay.close())
  await once(relay.listen(0, '127.0.0.1'), 'listening')
  return { uri: `tcp://127.0.0.1:${(relay.address() as AddressInfo).port}`, retried: () => eventually(() => dials > 3) }
}

test('logs a wrong key or network once at both ends, and not as an unreachable host', async (t) => {
  const folder = scratchFolder()
  for (const year of [2026, 2027]) writeFileSync(join(folder, String(year)), `a key that nobody can guess, ${year}`)
  const key = (year: number): string[] => ['--key-file', join(folder, String(year))]
  const cases: [string, string[], string[]][] = [
    ['ERR_KEY', key(2026), key(2027)],
    ['ERR_KEY', key(2026), []],
    ['ERR_NET', ['--net', 'prod'], ['--net', 'Prod']]
  ]
  await Promise.all(cases.map(async ([code, ours, theirs], i) => {
    const { host, uri: target } = await listening(t, `hub${i}`, ...ours)
    const { uri, retried } = await relayTo(t, target)
    const other = await hosted(t, `other${i}`, '--connect', uri, ...theirs)
    await other.says(new RegExp(`no link to ${uri}: ${code}`))
    await host.says(new RegExp(`refused 127.0.0.1: ${code}`))
    await retried()
    t.deepEqual(
      [lines(other, /no link to/), lines(host, /refused/), lines(other, /does not answer|a connection was ended/)],
      [1, 1, 0],
      `${code}\n${other.out}${host.out}`
    )
  }))
})

test('health says why there is no link to a host', async (t) => {
  const { host: hub, uri } = await listening(t, 'near')
  const other = await hosted(t, 'asks', '--connect', uri, '--connect', 'tcp://127.0.0.1:1')
  await other.says(/no link to tcp:\/\/127\.0\.0\.1:1/)
  await other.says(/connected to near/)
  const asked = async (): Promise<{ out: string; causes: Record<string, string> }> => {
    const [{ out }, { out: json }] = await Promise.all([
      run(['health', '--host', 'asks']),
      run(['health', '--host', 'asks', '--json'])
    ])
    const { doubts } = JSON.parse(json) as { doubts: { host: string; cause?: string }[] }
    return { out, causes: Object.fromEntries(doubts.map(({ host, cause = '' }) => [host, cause])) }
  }
  const before = await asked()
  t.match(before.out, /tcp:\/\/127\.0\.0\.1:1: disconnected since \S+: connect ECONNREFUSED/)
  t.deepEqual(Object.keys(before.causes), ['tcp://127.0.0.1:1'])
  hub.signal('SIGTERM')
  await other.says(/no link to near: connect ECONNREFUSED/)
  const { out, causes } = await asked()
  t.match(out, /near: disconnected since \S+: connect ECONNREFUSED/)
  t.match(causes.near ?? '', /^connect ECONNREFUSED/)
})

test('logs duplicate host names at the refused host and at a third that both dial', async (t) => {
  const { host: hub, uri } = await listening(t, 'hub')
  const first = await hosted(t, 'raspberrypi', '--connect', uri)
  await first.says(/coherent: everyone expected was heard from/)
  const relay = await relayTo(t, uri)
  const second = await hosted(t, 'raspberrypi', '--socket', join(scratchFolder(), 'second'), '--connect', relay.uri)
  await second.says(/no link to .*ERR_NAME/)
  await hub.says(/refused 127\.0\.0\.1: ERR_NAME: two hosts are called "raspberrypi"/)
  await relay.retried()
  t.deepEqual([lines(second, /ERR_NAME/), lines(hub, /ERR_NAME/), lines(first, /lost|not coherent/)], [1, 1, 0], second.out)
  t.ok(lines(second, /coherent/) <= 1, `it does not say at every try that it met the hub\n${second.out}`)
})

test('changes that a full host refuses are explained in both logs, once, and by health', async (t) => {
  const { host: small, uri } = await listening(t, 'small', '--expect', 'large', '--limit', 'cellsMax=3')
  const large = await hosted(t, 'large', '--connect', uri)
  for (let i = 0; i < 8; i += 1) await run(['counter', 'incr', `name${i}`, '--host', 'large'])
  for (const host of [small, large]) {
    await host.says(/small refuses changes/)
    t.equal(lines(host, /refuses/), 1)
  }
  for (const host of ['small', 'large']) {
    const { code, out } = await run(['health', '--host', host])
    t.deepEqual([code, out.includes('cellsMax')], [3, true], out)
  }
})
