/**
 * Tests `createGroups` in Node, with real folders and sockets.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { inspect } from 'node:util'
import test from 'tape'
import type { Store } from '../../../index.js'
import { replicate } from '../../../addons/entries/stream.js'
import { createPub } from '../../../addons/entries/pub.js'
import { openFolder } from '../../../addons/groups/folder-device.js'
import { createGroups, type GroupsOptions } from '../../../addons/entries/groups.js'
import { createSecret, openGroup } from '../../../addons/entries/private.js'
import { memory } from '../../../addons/transports/memory.js'
import { connect, createServer } from '../../../addons/entries/tcp.js'
import { deadlineMs } from '../../support/deadline.js'
import { scratchFolder } from '../../support/scratch.js'
import { slow } from '../../support/slow.js'

const scratch = scratchFolder()
const patient = { timeoutMs: deadlineMs }

const failureOf = (call: Promise<unknown>): Promise<string> => call.then(() => 'no error', (error: Error) => error.message)

function textIn(folder: string): string {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((one) => one.isFile())
  return files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'utf8')).join()
}

test('keeps groups through a restart, moves them over TCP, and leaves nothing after erase', slow, async (t) => {
  const pub = await createPub({ host: 'pub', journal: join(scratch, 'pub') })
  const server = createServer((socket) => replicate(pub, socket))
  const port = server.listen(0, '127.0.0.1').address()?.port ?? 0
  t.teardown(() => pub.close().finally(() => server.close()))
  const folder = join(scratch, 'ann')
  const offline = await createGroups({ folder })
  const id = await offline.create()
  const store = await offline.open(id)
  store.set('list').add('oat milk')
  t.doesNotMatch(inspect(offline, { depth: 9 }) + JSON.stringify(offline), /secret1-/, 'a log shows no secret')
  await offline.close()
  t.ok(['secret1-', 'oat milk'].every((text) => textIn(folder).includes(text)), 'the search finds both')

  const ann = await createGroups({ folder, connect: `tcp://127.0.0.1:${port}`, token: ` ${await pub.issueToken('ann')}\r\n` })
  const bob = await createGroups({ folder: join(scratch, 'bob') })
  t.teardown(() => Promise.all([ann.close(), bob.close()]).then(() => {}))
  replicate(bob, connect(port, '127.0.0.1'))
  await bob.ready(await bob.join(await ann.move(id, patient), patient), patient)
  t.deepEqual((await bob.open(id)).set('list').values(), ['oat milk'])
  t.throws(() => ann.createStream(), /ERR_OPTION/, 'groups have one pub')
  await ann.erase(patient)
  t.notOk(/secret1-|oat milk/.test(textIn(folder) + textIn(join(scratch, 'pub'))), 'no file has a secret or a text')
})

test('stores and dials nothing when a server runs the code of a page', async (t) => {
  const journal = join(scratch, 'rendered')
  const groups = await createGroups({ journal, connect: '/rooms' })
  t.deepEqual([groups.list.value, groups.status.value.connected, existsSync(journal)], [[], false, false])
  t.match(await failureOf(groups.create()), /^ERR_OPTION.*folder/)
})

test('refuses a secret in any other place than join, and never quotes it', async (t) => {
  const [secret, folder] = [await createSecret(), join(scratch, 'hurried')]
  const refusal = /^ERR_OPTION(?!.*secret1-\w)/
  const wrong: GroupsOptions[] = [{ token: secret }, { host: secret }, { connect: `ws://127.0.0.1/?${secret}` }, { connect: '' }]
  for (const options of wrong) t.match(await failureOf(createGroups({ folder, ...options })), refusal)
  const groups = await createGroups({ folder })
  t.teardown(() => groups.close())
  t.match(await failureOf(Reflect.apply(groups['create'], groups, [secret]) as Promise<string>), refusal, 'create')
  for (const call of ['open', 'ready', 'move', 'renew', 'end', 'leave'] as const) {
    t.match(await failureOf(groups[call](secret)), refusal, call)
  }
  t.match(await failureOf(groups.erase(secret as never)), refusal, 'in place of options')
})

test('quotes no token or ticket when a pub gets one in the wrong place', async (t) => {
  const [journal, { ticket }] = [join(scratch, 'misplaced'), await openGroup(await createSecret())]
  const refusal = /^ERR_OPTION(?!.*1-[\w-]{9})/
  t.match(await failureOf(createPub({ host: 'pub', journal, tickets: ticket as never })), refusal)
  const pub = await createPub({ host: 'pub', journal })
  t.teardown(() => pub.close())
  const token = await pub.issueToken('ann')
  t.throws(() => pub.createStream(token as never), ({ message }: Error) => refusal.test(message))
})

test('opens a group when the options of another one fail, and that one when they work again', async (t) => {
  let failing: string | null = 'all'
  const calls: string[] = []
  const options = (id: string): undefined => {
    calls.push(id)
    if (failing === 'all' || failing === id) throw new Error('no settings')
  }
  const groups = (await createGroups({ folder: join(scratch, 'options'), options })).on('error', () => {})
  t.teardown(() => groups.close())
  const first = await groups.create()
  t.match(await failureOf(groups.open(first)), /no settings/)
  failing = first
  const second = await groups.create()
  calls.length = 0
  t.deepEqual([await failureOf(groups.open(second)), calls.includes(first)], ['no error', false])
  failing = null
  t.equal(await failureOf(groups.open(first)), 'no error')
})

test('goes on under the host name of its rooms when the folder of a pub begins with ~/', async (t) => {
  const variable = process.platform === 'win32' ? 'USERPROFILE' : 'HOME'
  const before = { ...process.env }
  t.teardown(() => (variable in before ? Object.assign(process.env, before) : Reflect.deleteProperty(process.env, variable)))
  process.env[variable] = scratch
  const { room, ticket } = await openGroup(await createSecret())
  for (const [i, host] of ['first', 'second'].entries()) {
    const pub = await createPub({ host, journal: '~/at-home', tickets: () => ticket })
    t.equal((await pub.rooms.open(room) as unknown as Store).counter('n').increment().value, i + 1)
    await pub.close()
  }
})

test('refuses a list of groups that is damaged or newer, also at the second try', async (t) => {
  const folder = join(scratch, 'damaged')
  const file = join(folder, 'groups', 'journal')
  const groups = await createGroups({ folder })
  await groups.create()
  await groups.close()
  const whole = readFileSync(file, 'latin1')
  for (const text of [whole.replace('secret1-', 'secret1+'), whole.slice(0, whole.indexOf('secret1-') + 70)]) {
    writeFileSync(file, text, 'latin1')
    for (const _ of [1, 2]) t.match(await failureOf(createGroups({ folder }).then((one) => one.close())), /^ERR_JOURNAL.*damaged/)
    t.equal(readFileSync(file, 'latin1'), text, 'the file is unchanged')
  }
  writeFileSync(file, whole, 'latin1')
  const device = await openFolder(folder)
  await device.write(2, '{"format":2}')
  await device.close()
  t.match(await failureOf(createGroups({ folder })), /^ERR_JOURNAL.*format 2/)
})

test('reports unconfirmed writes offline only when the receipt is damaged', slow, async (t) => {
  const folder = join(scratch, 'receipts')
  const pub = await createPub({ host: 'pub', journal: join(scratch, 'confirming') })
  t.teardown(() => pub.close())
  const online = await createGroups({ folder, token: await pub.issueToken('ann') })
  const up = online.createStream()
  const down = pub.createStream()
  up.sink(down.source)
  down.sink(up.source)
  const id = await online.create()
  const store = await online.open(id)
  store.set('list').add('oat milk')
  await online.ready(id, patient)
  await online.close()
  const receipts = join(folder, 'groups', 'receipts')
  const file = join(receipts, readdirSync(receipts).join())
  const whole = readFileSync(file, 'utf8')
  mkdirSync(join(receipts, '.thumbnails'))
  const eraseWith = async (text: string, discard = false): Promise<string> => {
    writeFileSync(file, text)
    const groups = await createGroups({ folder })
    try {
      return await failureOf(groups.erase({ timeoutMs: 50, discard }))
    } finally {
      await groups.close()
    }
  }
  for (const text of ['', whole.slice(0, -9), '\0'.repeat(99), 'null', '{"sent":null}', whole.replace(/:\d+/, ':1e999')]) {
    t.match(await eraseWith(text), /^ERR_UNSENT.*not confirmed/, JSON.stringify(text.slice(0, 14)))
  }
  t.match(await eraseWith(whole), /removed\. The server does not answer/)
  t.equal(await eraseWith(whole, true), 'no error')
  t.notOk(existsSync(file), 'the receipt is erased too')
})

test('says that changes are kept when the pub cannot be reached', async (t) => {
  const transports = { memory: memory() }
  const groups = await createGroups({ folder: join(scratch, 'offline'), connect: 'memory://nobody', transports })
  t.teardown(() => groups.close())
  await new Promise<void>((resolve) => groups.status.subscribe(resolve))
  t.match(String(groups.status.value.error), /ERR_RESET.*are kept(?!.*nothing was changed)/)
})

test('serves all groups of its folder when a pub starts under another name', slow, async (t) => {
  const ids: string[] = []
  for (const host of ['old', 'new', 'third']) {
    const pub = await createPub({ host, journal: join(scratch, 'renamed') })
    const ann = await createGroups({ folder: join(scratch, 'renamed-ann'), token: await pub.issueToken('ann') })
    const [up, down] = [ann.createStream(), pub.createStream()]
    up.sink(down.source)
    down.sink(up.source)
    ids.push(await ann.create())
    for (const id of ids) {
      const store = await ann.open(id)
      store.counter('visits').increment()
      t.equal(await failureOf(ann.ready(id, patient)), 'no error', `as ${host}`)
    }
    await ann.close()
    await pub.close()
  }
})
