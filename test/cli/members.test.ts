/**
 * Tests the mesh of `pull-gossip host`: its flags, `members`, `/members`, the log and the metrics.
 */
import test from 'tape'
import type { Member } from '../../addons/entries/node.js'
import { holds, hosted, listening, run, says } from '../support/built.js'
import { ask, post, read, served } from '../support/requests.js'

const states = (wanted: string) => (members: unknown): boolean => (
  Array.isArray(members) && (members as Member[]).map(({ host, state }) => `${host} ${state}`).join(', ') === wanted
)
const anyPort = ['--listen', 'tcp://127.0.0.1:0']

test('stays one network, and names the missing member, when the only known host is killed', async (t) => {
  const { host: first, uri } = await listening(t, 'm1')
  const [{ host, port }] = await Promise.all([
    served(t, 'm2', ...anyPort, '--connect', uri, '--http-write', '--expect-all'),
    hosted(t, 'm3', ...anyPort, '--connect', uri)
  ])
  await holds(t, 'm2', '/members', states('m1 there, m2 there, m3 there'))
  t.match(await says(t, ['members', '--host', 'm3']), new RegExp(`^host +state +since +addresses\nm1 +there .* ${uri}\n`))
  const running = await run(['members', 'rm', 'm1', '--host', 'm2'])
  t.deepEqual([running.code, /"m1" is running, and was not removed/.test(running.err)], [1, true])

  first.signal('SIGKILL')
  await says(t, ['counter', 'incr', 'n', '100', '--host', 'm3'])
  await holds(t, 'm2', '/counters/n', 100)
  await host.says(/the member m1 is missing since /)
  const metrics = (await ask(port, '/metrics')).body
  t.match(metrics, /^pull_gossip_members\{state="missing",host="m2"\} 1$/m)
  t.match(metrics, /^pull_gossip_members\{state="there",host="m2"\} 2$/m)
  const [, since] = /^pull_gossip_member_missing_since_seconds\{member="m1",host="m2"\} (\S+)$/m.exec(metrics) ?? []
  t.equal(Number(since), ((await read<{ value: Member[] }>(port, '/members')).value[0]?.since ?? 0) / 1_000)
  t.equal((await run(['health', '--host', 'm2'])).code, 3)

  const refusals = [{ remove: 'm9' }, { remove: 'm3' }, { remove: 'm2' }, { remove: 1 }, {}, { rm: 'm1' }]
  t.deepEqual(await Promise.all(refusals.map(async (body) => (await post(port, '/members', body)).status)), [
    404,
    409,
    409,
    400,
    400,
    400
  ])
  await holds(t, 'm3', '/members', states('m1 missing, m2 there, m3 there'))
  t.equal(await says(t, ['members', 'rm', 'm1', '--host', 'm3']), 'removed m1')
  await holds(t, 'm2', '/members', states('m2 there, m3 there'))
  await host.says(/the member m1 left the list/)
  t.match(await says(t, ['health', '--host', 'm2']), /^m2 is coherent/)
})

test('is incoherent with --expect-all when a member without a link is missing, and makes no links with --no-mesh', async (t) => {
  const { uri } = await listening(t, 'l2', '--advertise', 'tcp://127.0.0.1:9')
  const [{ port }, far] = await Promise.all([
    served(t, 'l1', ...anyPort, '--connect', uri, '--no-mesh', '--expect-all'),
    hosted(t, 'l3', '--connect', uri, '--no-mesh')
  ])
  await holds(t, 'l1', '/members', states('l1 there, l2 there, l3 there'))
  t.deepEqual((await read<{ value: Member[] }>(port, '/members')).value.map(({ uris }) => uris), [[], ['tcp://127.0.0.1:9'], []])
  t.deepEqual((await read<{ value: Member[] }>(port, '/peers')).value.map(({ host }) => host), ['l2'])
  t.equal((await post(port, '/members', { remove: 'l3' })).status, 403, 'removing needs --http-write')
  far.signal('SIGKILL')
  await holds(t, 'l1', '/members', states('l1 there, l2 there, l3 missing'))
  const { code, out } = await run(['health', '--host', 'l1'])
  t.equal(code, 3)
  t.match(out, /l3: missing since .*pull-gossip members rm/)
})

test('expects a named host that is no member when --expect comes with --expect-all', async (t) => {
  await hosted(t, 'e1', '--expect-all', '--expect', 'e2')
  t.match((await run(['health', '--host', 'e1'])).out, /e2: disconnected/)
})

test('refuses to advertise an address with a token', async (t) => {
  const { code, out, err } = await run(['host', '--host', 'a1', '--advertise', 'ws://127.0.0.1:9/gossip?invitation=sesame'])
  t.deepEqual(
    [code, /advertise takes no user, password or query/.test(err), /sesame/.test(out + err)],
    [2, true, false]
  )
})
