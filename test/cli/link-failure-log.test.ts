/**
 * Two hosts that cannot talk to each other say why in their logs, at both ends, and once.
 */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect, createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { createNode } from '../../addons/entries/node.js'
import { scratchFolder } from '../support/scratch.js'
import { hosted, listening, run } from '../support/built.js'
import { freePorts } from '../support/fleet.js'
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

test('logs the right address when a peer dials the HTTP port or a wrong scheme', async (t) => {
  const { host: hub, uri } = await listening(t, 'hub', '--http', '127.0.0.1:0')
  const [, http = ''] = await hub.says(/its page is http:\/\/(\S+)/)
  const cases: [string, RegExp][] = [
    [`tcp://${http}`, /no host answers there: give the address of its --listen, not of its --http/],
    [`ws://${http}/gossip`, /a host takes WebSockets at \/gossip of its --http address, if it has --http-write/],
    [uri.replace('tcp', 'ws'), /that port does not accept WebSockets: use tcp:\/\/ if the host listens on TCP/]
  ]
  await Promise.all(cases.map(async ([address, hint], i) => {
    const other = await hosted(t, `lost${i}`, '--connect', address)
    t.match((await other.says(/no link to .*/))[0], hint, address)
  }))
})

test('logs that an address is its own when all hosts share one address list', async (t) => {
  const [port = 0] = await freePorts(1)
  const own = `tcp://127.0.0.1:${port}`
  const host = await hosted(t, 'same', '--listen', own, '--connect', own)
  t.match(
    (await host.says(/.* leads .*/))[0],
    /tcp:\S+ leads back to this host, or to another one called "same": no link is made/
  )
  t.equal(lines(host, /no link to|tried again/), 0, host.out)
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

test('a host that is restarted is lost and then connected again in the log of a host that keeps it', async (t) => {
  const { host: first, uri } = await listening(t, 'hub')
  const other = await hosted(t, 'other', '--connect', uri)
  await other.says(/connected to hub/)
  first.signal('SIGTERM')
  await first.end
  await other.says(/no link to hub: connect ECONNREFUSED/)
  await hosted(t, 'hub', '--listen', uri)
  await other.says(/connected to hub again/)
  t.deepEqual(other.out.match(/(lost|no link|connected) .*?(?=:|$)/gm), [
    'connected to hub',
    'lost hub; it is dialled until it is back',
    'no link to hub',
    'connected to hub again'
  ])
})

test('logs why a link broke, without claiming that data was lost', async (t) => {
  const { host: hub, uri } = await listening(t, 'stays')
  const { hostname, port } = new URL(uri)
  const line = createServer((far) => {
    const near = connect(Number(port), hostname)
    for (const end of [far, near]) end.on('error', () => {})
    far.pipe(near).pipe(far)
    line.once('cut', () => near.resetAndDestroy())
  })
  t.teardown(() => line.close())
  await new Promise<void>((resolve) => {
    line.listen(0, '127.0.0.1', resolve)
  })
  const other = createNode({ host: 'breaks', connect: `tcp://127.0.0.1:${(line.address() as AddressInfo).port}` })
  t.teardown(() => other.close())
  await hub.says(/connected to breaks/)
  line.emit('cut')
  // The host may notice that as it reads, or as it acknowledges something.
  t.match((await hub.says(/lost breaks.*/))[0], /^lost breaks: (read|write) ECONNRESET$/)
})

test('changes that a full host refuses are explained in both logs, once, and by health', async (t) => {
  const { host: small, uri } = await listening(t, 'small', '--expect', 'large', '--limit', 'cellsMax=3')
  const large = await hosted(t, 'large', '--connect', uri)
  for (let i = 0; i < 8; i += 1) await run(['counter', 'incr', `name${i}`, '--host', 'large'])
  const why =
    'small refuses changes that came from large (room): small is full: raise cellsMax or bytesMax there, let names expire, or renew the network'
  for (const host of [small, large]) {
    await host.says(/small refuses changes/)
    t.deepEqual(host.out.split('\n').filter((line) => line.includes('refuses')).map((line) => line.slice(26)), [why])
  }
  for (const host of ['small', 'large']) {
    const { code, out } = await run(['health', '--host', host])
    t.deepEqual([code, out.includes(`refused since 2`), out.includes(`: ${why}\n`)], [3, true, true], out)
  }
})
