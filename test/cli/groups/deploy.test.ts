/**
 * Tests a pub as its operator deploys it: on another machine, behind a proxy, and with typed settings.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { WebSocket } from 'ws'
import { Admissions } from '../../../addons/admission/admissions.js'
import { AdmissionFile } from '../../../addons/admission/file.js'
import { Operator } from '../../../addons/admission/operator.js'
import { defaultQuota } from '../../../addons/admission/rules.js'
import type { Owner } from '../../../addons/entries/pub.js'
import { addressBehind } from '../../../addons/transports/x-forwarded-for.js'
import { limitsOf } from '../../../cli/common/flags.js'
import { bytesIn } from '../../../cli/common/parse-size.js'
import { TrustedProxies } from '../../../cli/groups/trusted-proxies.js'
import { run, says } from '../../support/built.js'
import { eventually } from '../../support/deadline.js'
import { notOnWindows } from '../../support/platform.js'
import { ask } from '../../support/requests.js'
import { smallDisk } from '../../support/small-disk.js'
import { filesOf, memberOf, newGroup, pubOf, requestsTo } from './pubs.js'

/** Resolves with whether the pub greets each connection. They all stay open. */
async function greetings(t: Test, address: string, forwarded: string[]): Promise<boolean[]> {
  const greeted: boolean[] = []
  for (const header of forwarded) {
    const socket = new WebSocket(address, { headers: header === '' ? {} : { 'x-forwarded-for': header } })
    t.teardown(() => socket.terminate())
    greeted.push(String(await new Promise((resolve) => socket.once('message', resolve))).includes('"hi"'))
  }
  return greeted
}

test('serves all groups when its backups run on machines with other names', async (t) => {
  const groups = [(await newGroup()).group, (await newGroup()).group]
  let files = filesOf('')
  const token = await says(t, ['token', 'issue', 'ann', '--journal', files.journal])
  for (const [index, group] of groups.entries()) {
    const { pub, tcp } = await pubOf(t, files, '--host', `machine${index}`)
    await (await requestsTo(t, tcp, token)).admit(group.ticket)
    const ann = await memberOf(t, 'ann', group, tcp)
    ann.store.counter('n').increment(7)
    await ann.connection.ready()
    await ann.rooms.close()
    const next = filesOf('')
    await says(t, ['journal', 'backup', files.journal, '--to', next.journal])
    pub.signal('SIGKILL')
    await pub.end
    rmSync(files.journal, { recursive: true })
    files = next
  }
  const { pub, tcp } = await pubOf(t, files, '--restored')
  t.match(pub.out, /serves 2 rooms/)
  t.match(pub.out, /2 of its rooms wait for the owner/)
  const release = ['group', 'release', '--journal', files.journal]
  t.notEqual((await run(release)).code, 0, 'releasing all needs the word')
  t.match(await says(t, [...release, groups[0]?.room ?? '']), /group1-\S+ is served again/)
  t.deepEqual(JSON.parse(await says(t, [...release, '--all', '--json'])), { released: [groups[1]?.room] })
  for (const group of groups) {
    const bob = await memberOf(t, 'bob', group, tcp)
    bob.store.counter('n').increment()
    await bob.connection.ready()
    t.equal(bob.store.counter('n').value, 8)
  }

  pub.signal('SIGTERM')
  await pub.end
  const path = join(files.journal, 'admissions.log')
  const admissions = readFileSync(path)
  writeFileSync(path, '')
  const emptied = await pubOf(t, files)
  t.match(emptied.pub.out, /2 stored rooms.*admissions\.log/, 'it warns when the admissions are gone')
  writeFileSync(path, admissions)
  await emptied.pub.says(/belongs to ann/)
})

test('is not ready while its disk is full', async (t) => {
  const disk = smallDisk(t, '256k')
  if (disk === null) return
  const { group } = await newGroup()
  const { tcp, port } = await pubOf(t, { ...filesOf(group.ticket), journal: join(disk, 'pub') })
  const ann = await memberOf(t, 'ann', group, tcp)
  await ann.connection.ready()
  t.throws(() => writeFileSync(join(disk, 'filler'), Buffer.alloc(1 << 20)), /ENOSPC/)
  ann.store.register('note').write('x'.repeat(15_000))
  await eventually(async () => (await ask(port, '/ready')).status === 503)
  rmSync(join(disk, 'filler'))
  await eventually(async () => (await ask(port, '/ready')).status === 200)
})

test('is not ready while it cannot write the folder of its rooms', notOnWindows('has no right to search a folder'), async (t) => {
  const files = filesOf('')
  const { port } = await pubOf(t, files)
  const rooms = join(files.journal, 'rooms')
  // A file in its place also stops root.
  rmSync(rooms, { recursive: true, force: true })
  writeFileSync(rooms, '')
  t.equal((await ask(port, '/ready')).status, 503)
  rmSync(rooms)
  t.equal((await ask(port, '/ready')).status, 200)
})

test('logs which command an operator must repeat after a restore', async (t) => {
  const files = filesOf('')
  const token = (...words: string[]) => says(t, ['token', ...words, '--journal', files.journal])
  await token('issue', 'ann')
  const { pub } = await pubOf(t, files)
  await token('quota', 'ann', '--rooms-max', '70')
  await token('issue', 'ann')
  await pub.says(/ann has[^]*ann has/)
  t.match(pub.out, /same token.*roomsMax=70[^]*new token/)
})

test('limits each member behind a trusted proxy, and says when the server is full', async (t) => {
  const flags = ['--trust-proxy', '127.0.0.0/8', '--quiet', '--limit', 'inboundAddressMax=1,inboundMax=4']
  const { pub, ws, port } = await pubOf(t, filesOf(''), ...flags)
  t.deepEqual(await greetings(t, ws, ['192.0.2.1', '192.0.2.9, 192.0.2.1', '192.0.2.2']), [true, false, true], 'by address')
  t.deepEqual(await greetings(t, ws, ['', '', '']), [true, true, false], "only the server's limit bounds the proxy itself")
  await pub.says(/X-Forwarded-For[^]*inboundMax=4/)
  const { body } = await ask(port, '/metrics')
  t.match(body, /peers_max\{.* 4$/m)
  t.match(body, /links_refused_total\{bound="inboundMax".* 1$/m)
  t.equal((await ask(port, '/ready')).status, 200)
})

test('believes no forwarded address when another proxy is the trusted one', async (t) => {
  const { pub, ws } = await pubOf(t, filesOf(''), '--trust-proxy', '192.0.2.200', '--limit', 'inboundAddressMax=1')
  t.deepEqual(await greetings(t, ws, ['192.0.2.1', '192.0.2.2']), [true, false])
  await pub.says(/--trust-proxy 127\.0\.0\.1/)
})

/** As at Fly.io, where the last entry is the app's public address. */
const behindTwo = (members: number[]): string[] => members.map((member) => `203.0.113.${member}, 192.0.2.1`)

for (const limit of ['inboundAddressMax', 'pendingAddressMax']) {
  test(`warns once of a shared address, before ${limit} refuses a member`, async (t) => {
    const { pub, ws } = await pubOf(t, filesOf(''), '--trust-proxy', '127.0.0.1', '--quiet', '--limit', `${limit}=4`)
    t.deepEqual(await greetings(t, ws, ['198.51.100.1', ...behindTwo([1, 2])]), [true, true, true])
    await pub.says(/share the address 192\.0\.2\.1.*--trust-proxy 192\.0\.2\.1/)
    t.deepEqual(await greetings(t, ws, behindTwo([3, 4, 5])), [true, true, false])
    await pub.says(/is refused/)
    t.equal(pub.out.match(/share the address/g)?.length, 1)
  })
}

test("tells members apart behind two proxies, with the manual's flags for Fly.io", async (t) => {
  const manual = readFileSync(new URL('../../../docs/addons/group-pub.md', import.meta.url), 'utf8')
  const named = /--trust-proxy (\S+IPV6)`/.exec(manual)?.[1]?.replace('IPV4', '192.0.2.1').replace('IPV6', '2001:db8::1')
  // This test is one more proxy, behind that of the platform.
  const { ws } = await pubOf(t, filesOf(''), '--trust-proxy', `${named},127.0.0.1`, '--limit', 'inboundAddressMax=1')
  const headers = [...behindTwo([1, 2]), '2001:db8:1::7, 2001:db8::1', '198.51.100.9, 203.0.113.1, 192.0.2.1']
  t.deepEqual(await greetings(t, ws, headers.map((header) => `${header}, ::ffff:172.19.0.9`)), [true, true, true, false])
})

test('warns at each command, not only the first, while no pub has used the folder', async (t) => {
  const files = filesOf('')
  const token = (...words: string[]) => run(['token', ...words, '--journal', files.journal])
  for (const words of [['issue', 'ann'], ['issue', 'ann'], ['withdraw', 'ann']])
    t.match((await token(...words)).err, /no pub has used/, words[0])
  await pubOf(t, files)
  t.equal((await token('withdraw', 'ann', '--json')).err, '')
  for (const words of [['issue', 'ann'], ['quota', 'ann', '--rooms-max', '7'], ['withdraw', 'ann']])
    t.ok((await token(...words)).err.includes(`the pub in ${files.journal}`), `${words[0]} names the folder that it changed`)
})

test('finds the member when proxies are chained, add ports, or use IPv6', (t) => {
  const proxies = new TrustedProxies(['10.0.0.0/8', '[fd00::1] localhost'])
  const cases = [
    ['::ffff:10.0.0.5', '192.0.2.9, 192.0.2.1:5000, 10.1.1.1', '192.0.2.1'],
    ['fd00::1', '[2001:db8::1]:443', '2001:db8::1'],
    ['::1', '2001:db8::1', '2001:db8::1'],
    ['10.0.0.5', '192.0.2.9, unknown', '10.0.0.5'],
    ['fd00::2', '192.0.2.9', 'fd00::2']
  ] as const
  for (const [peer, header, member] of cases) t.equal(addressBehind(peer, header, (one) => proxies.has(one)), member)
  for (const text of ['haproxy', 'true', '10.0.0.5:80', '10.0.0.0/33', '10.0.0.0/', '0.0.0.0/0'])
    t.throws(() => new TrustedProxies([text]), /--trust-proxy/, text)
  t.end()
})

test('takes sizes with units, and refuses those that can mean two things', async (t) => {
  t.deepEqual(['32MB', ' 32 mb', '32Mi', '1GiB', '1.5G', '32B'].map(bytesIn), [32e6, 32e6, 2 ** 25, 2 ** 30, 1.5e9, 32])
  for (const text of ['1.000MB', '1,5GB', '-1MB', 'MB', '32Mbit']) t.ok(Number.isNaN(bytesIn(text)), text)
  t.deepEqual(limitsOf(['bytesMax=64MiB']), { bytesMax: 2 ** 26 })
  t.throws(() => limitsOf(['timeoutMs=5m']), /--limit/)
  const { journal } = filesOf('')
  await says(t, ['token', 'issue', 'ann', '--room-bytes-max', '1GiB', '--journal', journal])
  t.match((await run(['token', 'issue', 'bob', '--room-bytes-max', '32', '--journal', journal])).err, /32MB/)
  const { owners } = JSON.parse(await says(t, ['token', 'list', '--json', '--journal', journal])) as { owners: Owner[] }
  t.deepEqual(owners.map(({ quota }) => quota.bytesMax), [2 ** 30, 32])
})

test('replaces the token when a name reads the same, and names the owner when it is only alike', async (t) => {
  const { journal } = filesOf('')
  const token = (...words: string[]) => run(['token', ...words, '--json', '--journal', journal])
  await token('issue', 'ann lee')
  t.match((await token('issue', 'ann\u200b\u00a0lee')).out, /"owner":"ann lee".*"replaced":true/)
  t.match((await token('issue', 'Ann Lee')).err, /"ann lee".*valid token/)
  t.match((await token('withdraw', 'Ann Lee')).err, /"ann lee".*valid token/)
})

test('withdraws no token, and lists the owners, when several read like the name', async (t) => {
  const { journal } = filesOf('')
  const token = (...words: string[]) => run(['token', ...words, '--journal', journal])
  await token('issue', 'bob')
  // An app names owners as it likes.
  const operator = new Operator(
    new Admissions(new AdmissionFile(journal), { quota: defaultQuota, listed: () => undefined, now: Date.now })
  )
  for (const name of ['ann\u00a0lee', 'ann  lee']) await operator.issueToken(name, {})
  for (const command of ['withdraw', 'issue'])
    t.match((await token(command, 'ann lee')).err, /(?=.*"ann\\u\{a0\}lee")(?=.*"ann {2}lee")/)
  t.equal((await token('list')).out.match(/valid/g)?.length, 3)
  t.equal((await token('withdraw', 'ann  lee')).code, 0, 'an exact name means one owner')
})
