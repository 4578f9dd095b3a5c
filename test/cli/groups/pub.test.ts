/**
 * Tests `host --tickets` with real members: what it carries, what it refuses, and what it never shows.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { WebSocket } from 'ws'
import { tls } from '../../../addons/transports/tls.js'
import { ws as webSocket } from '../../../addons/transports/ws.js'
import type { RoomsAnswer } from '../../../cli/groups/response-types.js'
import { env, hosted, run, says } from '../../support/built.js'
import { Authority, skip } from '../../support/certificates.js'
import { ask, asOperator, read, until } from '../../support/requests.js'
import { slow } from '../../support/slow.js'
import { filesOf, memberOf, newGroup, pubOf } from './pubs.js'

function textsIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
    .map((entry) => entry.name + readFileSync(join(entry.parentPath, entry.name), 'latin1'))
}

async function sample(port: number, name: string): Promise<number> {
  const line = (await ask(port, '/metrics')).body.split('\n').find((one) => one.startsWith(`pull_gossip_${name}`))
  return Number(line?.split(' ').at(-1))
}

test('carries groups over TCP and WebSocket through a kill, and shows nothing of them', async (t) => {
  const [family, club] = await Promise.all([newGroup(), newGroup()])
  const files = filesOf(`${family.group.ticket} # <b>Family</b>\n${club.group.ticket}\n`)
  const first = await pubOf(t, files, ...asOperator)
  let { tcp } = first
  const ann = await memberOf(t, 'ann', family.group, () => tcp)
  const cy = await memberOf(t, 'cy', club.group, first.ws)
  ann.store.set('shopping-list').add('oat-milk')
  cy.store.register('club-motto').write('carpe-diem')
  await Promise.all([ann.connection.ready(), cy.connection.ready()])
  const busy = await read<RoomsAnswer>(first.port, '/rooms?search=family')
  t.deepEqual(busy.rows.map(({ name, label, peers }) => [name, label, peers]), [[family.group.room, '<b>Family</b>', 1]])
  t.match((await ask(first.port, '/rooms?serach=family')).body, /did you mean search/)
  await cy.rooms.close()
  first.pub.signal('SIGKILL')
  await first.pub.end

  const { pub, port, ws, tcp: again } = await pubOf(t, files)
  const { rows } = await read<RoomsAnswer>(port, '/rooms')
  t.deepEqual(rows.map(({ diskBytes, isLoaded }) => [diskBytes > 100, isLoaded]), [[true, false], [true, false]])
  t.equal(await sample(port, 'rooms_loads_total'), 0, 'the sizes cost no load')
  const bob = await memberOf(t, 'bob', family.group, ws)
  await bob.connection.ready()
  t.deepEqual(bob.store.set('shopping-list').values(), ['oat-milk'], 'from the disk of the pub')
  ann.store.set('shopping-list').add('rye-bread')
  tcp = again
  await until(() => bob.store.set('shopping-list').has('rye-bread'))

  const paths = ['/', '/page.js', '/rooms', '/metrics', '/stats', '/health', '/alive', '/ready']
  const answers = await Promise.all(paths.map((path) => ask(port, path)))
  t.deepEqual(answers.map(({ status }) => status), paths.map(() => 200))
  const strangers = answers.map(({ body }) => body).join()
  t.deepEqual([family.group.room, '<b>Family'].filter((text) => strangers.includes(text)), [], 'names need the token')
  t.match(await says(t, ['health', '--host', 'pub']), /pub is coherent/)
  t.match(await says(t, ['stats', '--host', 'pub']), /^tickets +2$/m)
  for (const command of [['names'], ['counter', 'incr', 'x'], ['peers'], ['watch']]) {
    const { code, err } = await run([...command, '--host', 'pub'])
    t.deepEqual([code, /no single store/.test(err)], [1, true], err)
  }
  pub.signal('SIGTERM')
  t.equal((await pub.end).code, 0)
  t.equal(pub.err + first.pub.err, '')
  const all = [first.pub.out, pub.out, ...answers.map(({ body }) => body), ...textsIn(files.journal)].join()
  const keys = [family, club].flatMap(({ secret, group }) => [secret.slice(8, 30), group.ticket.slice(8, 30)])
  const hidden = ['shopping-list', 'oat-milk', 'rye-bread', 'club-motto', 'carpe-diem', ...keys]
  t.deepEqual(hidden.filter((text) => all.includes(text)), [])
  t.ok(all.includes('"box"'), 'the search has covered the boxes')
})

test('opens and closes rooms for connected members when the file changes', async (t) => {
  const { group, secret } = await newGroup()
  const files = filesOf('')
  const { pub, tcp, port } = await pubOf(t, files, ...asOperator)
  const ann = await memberOf(t, 'ann', group, tcp)
  const isRefused = (): boolean => ann.rooms.pending()[0]?.reason === 'forbidden'
  ann.store.counter('n').increment()
  await until(isRefused)
  t.equal(await sample(port, 'rooms_loads_total'), 0, 'a stranger causes no load')
  writeFileSync(files.file, `${group.ticket} # Family`)
  await ann.connection.ready()
  await pub.says(new RegExp(`added ${group.room} \\(Family\\)`))

  writeFileSync(files.file, `# Groups\nhttps://example.org/#${secret}\n`)
  await pub.says(/the old tickets stay: .* secret .* line 2/)
  const { code, out: health } = await run(['health', '--host', 'pub'])
  t.match(`${code} ${health}`, /^1 .*the old tickets stay/s)
  t.equal(await sample(port, 'tickets_applied'), 0)
  t.notOk((pub.out + health + (await ask(port, '/rooms')).body).includes(secret.slice(8, 20)))
  rmSync(files.file)
  await pub.says(/is gone/)
  ann.store.counter('n').increment()
  await ann.connection.ready()

  writeFileSync(files.file, `# ${group.ticket}`)
  await until(isRefused)
  const [row] = (await read<RoomsAnswer>(port, '/rooms')).rows
  t.deepEqual([row?.hasTicket, row?.isLoaded, row?.peers, (row?.diskBytes ?? 0) > 100], [false, false, 0, true])
  t.equal(await sample(port, 'tickets_applied'), 1)
  pub.signal('SIGTERM')
  await pub.end
  rmSync(join(files.journal, row?.file ?? ''))
  t.deepEqual((await read<RoomsAnswer>((await pubOf(t, files)).port, '/rooms')).rows, [], 'a deleted file ends the room')
})

test('refuses the writes of a full room only, and takes them after the bound is raised', async (t) => {
  const [{ group: big }, { group: small }] = await Promise.all([newGroup(), newGroup()])
  const files = filesOf(`${big.ticket} # Big\n${small.ticket}`)
  const first = await pubOf(t, files, ...asOperator, '--limit', 'bytesMax=100000')
  let { tcp } = first
  const [ann, bob] = await Promise.all([memberOf(t, 'ann', big, () => tcp), memberOf(t, 'bob', small, tcp)])
  const refused = new Promise((resolve) => ann.store.on('refused', ({ by }) => resolve(by)))
  for (let i = 0; i < 200; i += 1) ann.store.register(`r${i}`).write('x'.repeat(1_000))
  t.equal(await refused, 'peer')
  await first.pub.says(new RegExp(`${big.room} \\(Big\\) is full`))
  bob.store.counter('n').increment()
  await bob.connection.ready()
  t.equal(await sample(first.port, 'rooms_full'), 1)
  t.ok(await sample(first.port, `room_held_bytes{room="${big.room}"`) <= 100_000)
  t.equal(first.pub.out.match(/is full/g)?.length, 1)
  first.pub.signal('SIGINT')
  await first.pub.end
  tcp = (await pubOf(t, files)).tcp
  await ann.connection.ready()
})

test('bounds connections, and gives the place of a stranger to a member', async (t) => {
  const [{ group }, { group: other }] = await Promise.all([newGroup(), newGroup()])
  const { pub, tcp, ws } = await pubOf(t, filesOf(group.ticket), '--limit', 'inboundMax=1')
  const page = new WebSocket(ws, { origin: 'https://example.org' })
  await new Promise((resolve) => page.once('message', resolve))
  const early = await memberOf(t, 'eve', other, tcp)
  await until(() => early.connection.status.value.error?.cause === 'full')
  await pub.says(/refused 127.0.0.1: inboundMax/)
  page.close()
  await until(() => early.rooms.pending()[0]?.reason === 'forbidden')
  const ann = await memberOf(t, 'ann', group, tcp)
  await ann.connection.ready()
  await until(() => !early.connection.status.value.connected)
  t.ok(ann.connection.status.value.connected)
})

test('carries a group between a member at tls:// and one at wss://', { skip }, async (t) => {
  const { group } = await newGroup()
  const authority = new Authority()
  const { ca } = authority.of('pub', { address: '127.0.0.1' })
  const pems = Object.entries({ cert: 'pub.pem', key: 'pub.key', ca: 'ca.pem' })
    .flatMap(([flag, file]) => [`--tls-${flag}`, join(authority.folder, file)])
  const { pub } = await pubOf(t, filesOf(group.ticket), '--listen', 'tls://127.0.0.1:0,wss://127.0.0.1:0', ...pems)
  const [[secured = ''], [web = '']] = await Promise.all([pub.says(/tls:\S+/), pub.says(/wss:\S+/)])
  const ann = await memberOf(t, 'ann', group, secured, { tls: tls(authority.of('ann')) })
  const bob = await memberOf(t, 'bob', group, web, { wss: webSocket({ ca }) })
  ann.store.counter('n').increment(3)
  await until(() => bob.store.counter('n').value > 0)
  t.equal(bob.store.counter('n').value, 3)
  const page = new WebSocket(web, { ca, origin: 'https://example.org' })
  t.match(String(await new Promise((resolve) => page.once('message', resolve).once('close', resolve))), /"hi"/)
  page.close()
})

test('tells a plain host that dials it why there is no link', async (t) => {
  const { pub, tcp } = await pubOf(t, filesOf(''))
  const host = await hosted(t, 'plain', '--connect', tcp)
  const [line] = await host.says(/no link to .*\n/)
  t.match(line, /carries rooms/)
  t.doesNotMatch(line, /no host answers/)
  await pub.says(/refused 127.0.0.1: .*single store/)
})

test('keeps its metrics and its page small with 10,000 tickets', async (t) => {
  const lines = Array.from({ length: 10_000 }, (_, i) => `ticket1-${String(i).padStart(42, 'x')}A # group ${i}`)
  const { port } = await pubOf(t, filesOf(lines.join('\n')), ...asOperator)
  t.equal(await sample(port, 'tickets{'), 10_000)
  t.equal((await ask(port, '/metrics')).body.match(/^pull_gossip_room_disk_bytes/gm)?.length, 100)
  t.equal((await read<RoomsAnswer>(port, '/rooms')).rows.length, 100)
  t.deepEqual((await read<RoomsAnswer>(port, '/rooms?search=group+9876')).rows.map(({ label }) => label), ['group 9876'])
})

test('refuses flags that have no use, and never repeats a secret in a flag or variable', async (t) => {
  const { secret } = await newGroup()
  const { file, journal } = filesOf('')
  const all = ['--tickets', file, '--journal', journal, '--listen', 'tcp://127.0.0.1:0']
  const cases: [string[], RegExp, NodeJS.ProcessEnv?][] = [
    [[...all, '--key-file', file], /--key-file cannot be used with --tickets: .*ticket/],
    [all, /PULL_GOSSIP_NET cannot be used/, { PULL_GOSSIP_NET: 'x' }],
    [all.slice(0, 2), /needs --journal/],
    [all.slice(0, 4), /needs --listen/],
    [[...all, '--limit', 'openMx=3'], /did you mean openMax/],
    [[...all, '--listen', `https://example.org/#${secret}`], /argument 9 has a group's secret/],
    [[...all, `--ping-ms=${secret.replace('-', '%2D')}`], /argument 8 has a group's secret/],
    [all, /PULL_GOSSIP_QUIET has a group's secret/, { PULL_GOSSIP_QUIET: secret }],
    [all.slice(2), /takes the path of a file/, { PULL_GOSSIP_TICKETS: `https://example.org/#${secret}` }]
  ]
  for (const [flags, why, more = {}] of cases) {
    const { code, out, err } = await run(['host', ...flags], { more })
    t.deepEqual([code, out, why.test(err), err.includes(secret.slice(8, 20))], [2, '', true, false], err)
  }
})

test('puts idle rooms away before they fill its heap, and so takes the writes of all groups', slow, async (t) => {
  const groups = await Promise.all(Array.from({ length: 8 }, newGroup))
  env.NODE_OPTIONS = '--max-old-space-size=32'
  const { pub, tcp } = await pubOf(t, filesOf(groups.map(({ group }) => group.ticket).join('\n')))
  delete env.NODE_OPTIONS
  for (const { group } of groups) {
    const { rooms, store } = await memberOf(t, 'ann', group, tcp)
    let isSaved = false
    for (let i = 0; i < 200; i += 1) store.register(`n/${i}`).write('x'.repeat(10_000))
    store.settled({ peers: 1 }).then(() => isSaved = true, () => {})
    await until(() => isSaved || pub.out.includes('is full'))
    await rooms.close()
    if (!isSaved) break
  }
  t.doesNotMatch(pub.out, /is full/)
})
