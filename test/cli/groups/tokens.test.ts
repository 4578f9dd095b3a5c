/**
 * Tests the commands `token` and `group` beside a running pub, with members over real sockets.
 */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import type { RoomsAnswer } from '../../../cli/groups/response-types.js'
import { newKey, outcomeOf } from '../../addons/admission/town.js'
import { run, says } from '../../support/built.js'
import { eventually } from '../../support/deadline.js'
import { ask, asOperator, read } from '../../support/requests.js'
import { filesOf, memberOf, newGroup, pubOf, requestsTo } from './pubs.js'

test('admits groups for a token within its quota, until it is withdrawn, and never shows it', async (t) => {
  const [{ group }, other, files] = [await newGroup(), await newKey(), filesOf('')]
  const { pub, tcp, ws, port } = await pubOf(t, files, ...asOperator)
  const command = (...words: string[]) => says(t, [...words, '--journal', files.journal])
  const token = await command('token', 'issue', ' Zoe\u0308 ', '--rooms-max', '1')
  const [bob, zoe] = [await memberOf(t, 'bob', group, tcp), await requestsTo(t, ws, token)]
  bob.store.counter('n').increment()
  await zoe.admit(group.ticket)
  await bob.connection.ready()
  t.equal(await outcomeOf(zoe.admit(other.ticket)), 'rooms')
  await pub.says(/refused a request of Zoë: .*roomsMax/)
  await command('token', 'quota', 'Zoë', '--rooms-max', '3')
  await zoe.admit(other.ticket)
  t.match(await command('token', 'list'), /^Zoë +valid +2 of 3 +2 of 100/m)
  const { owners, rows } = await read<RoomsAnswer>(port, '/rooms?search=zo%C3%AB')
  t.deepEqual(owners.map(({ name, rooms, diskBytes }) => [name, rooms, diskBytes > 100]), [['Zoë', 2, true]])
  const { body: metrics } = await ask(port, '/metrics')
  t.match(metrics, /requests_refused_total\{reason="rooms".* 1$/m)

  await command('token', 'withdraw', 'Zoë')
  t.equal(await outcomeOf(zoe.end(group.room)), 'token')
  const file = join(files.journal, rows[0]?.file ?? '')
  t.ok(existsSync(file))
  await command('group', 'delete', group.room)
  await eventually(() => !existsSync(file) && bob.rooms.pending()[0]?.reason === 'forbidden')
  const shown = [pub.out, pub.err, metrics, JSON.stringify([owners, rows])].join()
  t.notOk(shown.includes(group.ticket.slice(8)))
  t.notOk((shown + readFileSync(join(files.journal, 'admissions.log'), 'utf8')).includes(token.slice(7)))
  pub.signal('SIGTERM')
  await pub.end
  t.doesNotMatch((await ask((await pubOf(t, files)).port, '/rooms')).body, /Zoë/, 'owners need the HTTP token')
})

test('keeps each answered move, and one current room, when the pub is killed among moves', async (t) => {
  const first = await newKey()
  const files = filesOf(first.ticket)
  const token = await says(t, ['token', 'issue', 'ann', '--journal', files.journal])
  await says(t, ['group', 'reassign', first.room, 'ann', '--journal', files.journal, '--tickets', files.file])
  const keys = [first, ...await Promise.all(Array.from({ length: 40 }, newKey))]
  const { pub, tcp } = await pubOf(t, files)
  const ann = await requestsTo(t, tcp, token)
  const moveAll = (by: typeof ann) =>
    keys.slice(1).map(({ ticket }, i) => outcomeOf(by.replace(keys[i]?.room ?? '', ticket, 'move')))
  const moves = moveAll(ann)
  await moves[4]
  pub.signal('SIGKILL')
  await pub.end
  const answered = (await Promise.all(moves)).filter((outcome) => outcome === 'done').length

  const again = await requestsTo(t, (await pubOf(t, files)).tcp, token)
  const states = await Promise.all(keys.map(async ({ room }) => (await again.check(first.room, room)).state))
  t.match(states.join(' '), new RegExp(`^(moved ){${Math.max(5, answered)},}current( unknown)*$`))
  t.equal(await outcomeOf(again.admit(first.ticket)), 'retired', 'although the file still lists it')
  t.deepEqual([...new Set(await Promise.all(moveAll(again)))], ['done'])
})

test('logs each waiting group of one address, up to a bound', async (t) => {
  const { pub, tcp } = await pubOf(t, filesOf(''))
  for (let i = 0; i <= 20; i += 1) {
    const { group } = await newGroup()
    await memberOf(t, `m${i}`, group, tcp)
    const [line] = await pub.says(new RegExp(`${group.room}|asks for more rooms`))
    t.equal(line === group.room, i < 20)
  }
})

test("names an operator's mistake, and repeats no token and no password", async (t) => {
  const [{ journal }, { room }] = [filesOf(''), await newKey()]
  const token = await says(t, ['token', 'issue', 'ann', '--journal', journal])
  const url = 'postgres://pub:hunter2@127.0.0.1:1/pub'
  const cases: [string[], RegExp][] = [
    [['token', 'withdraw', 'anne'], /did you mean ann\?/],
    [['token', 'withdraw', token], /person's name/],
    [['token', 'list', '--journal', `${journal}x`], /no pub has used/],
    [['group', 'reassign', room, 'ann'], /add --tickets/],
    [['host', '--journal', url], /URL of a database/],
    [['host', `--jornal=${url}`], /unknown option/],
    [['journal', 'check', url], /URL of a database/],
    [['journal', 'renew', journal, '--to', `"${url}"`], /URL of a database/]
  ]
  for (const [words, why] of cases) {
    const { code, out, err } = await run(words, { more: { PULL_GOSSIP_JOURNAL: journal } })
    t.deepEqual([code !== 0, out, why.test(err), err.includes(token) || err.includes('hunter2')], [true, '', true, false], err)
  }
})
