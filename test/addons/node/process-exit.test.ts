/**
 * Tests that `process.exit(0)` fails a program whose write is not saved, and no other program.
 */
import { execFile } from 'node:child_process'
import { pathToFileURL } from 'node:url'
import test, { type Test } from 'tape'
import { createNode, ws } from '../../../addons/entries/node.js'
import { deadlineMs } from '../../support/deadline.js'
import { scratchFolder } from '../../support/scratch.js'
import { slow } from '../../support/slow.js'

const urlOf = (path: string): string => JSON.stringify(pathToFileURL(path).href)

/** Runs a program beside a server in this process, and ends it with `process.exit(0)`. */
async function run(t: Test, code: string): Promise<{ status: unknown; stderr: string }> {
  const server = createNode({
    host: 'server',
    journal: scratchFolder(),
    listen: 'ws://127.0.0.1:0',
    transports: { ws: ws({ clients: true }) }
  })
  t.teardown(() => server.close())
  await server.ready()
  const program = `
    import { createStore, link } from ${urlOf('index.ts')}
    import { createClient } from ${urlOf('addons/entries/client.ts')}
    import { createGroups } from ${urlOf('addons/entries/groups.ts')}
    import { openJournal } from ${urlOf('addons/entries/journal.ts')}
    import { createNode } from ${urlOf('addons/entries/node.ts')}
    import { createRooms } from ${urlOf('addons/entries/rooms.ts')}
    const [connect, folder] = ${JSON.stringify([server.info(), scratchFolder()])}
    const saver = createStore({ host: 'saver', journal: await openJournal(folder + '/saver') })
    const rooms = await createRooms({ host: 'roomer', journal: folder + '/rooms' })
    const groups = await createGroups({ folder: folder + '/groups' })
    const [room, group] = [await rooms.open('diary'), await groups.open(await groups.create())]
    const [node, client] = [createNode({ host: 'dialler', connect }), createClient({ connect: [connect].flat()[0] })]
    await Promise.all([node.ready(), client.ready()])
    const write = (...stores) => stores.forEach((store) => store.counter('calls').increment())
    ${code}
    process.exit(0)`
  const flags = ['--import', 'tsx', '--input-type=module', '-e', program]
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      flags,
      { timeout: deadlineMs },
      (error, _, stderr) => resolve({ status: error?.code ?? 0, stderr })
    )
  })
}

test('exits with 1, and names each host, when process.exit cuts off its write', slow, async (t) => {
  const { status, stderr } = await run(
    t,
    `const [closing, early] = [createNode({ host: 'closing', connect }), createStore({ host: 'early', expect: ['hub'] })]
    await closing.ready()
    write(saver, room, group, node.store, client, closing.store, early, createNode({ host: 'undialled', connect }).store)
    void closing.close()`
  )
  t.equal(status, 1)
  t.equal(stderr.match(/ERR_DISK.*journal.*close\(\)/g)?.length, 3, 'a store, a room and a group')
  for (const host of ['dialler', 'closing', 'early', 'undialled'])
    t.match(stderr, new RegExp(`ERR_UNSENT.*"${host}".*close\\(\\)`))
  t.match(stderr, /writes of a client.*close\(\)/)
})

test('exits with 0, and prints nothing, when the writes are saved or were meant for nobody', slow, async (t) => {
  const result = await run(
    t,
    `const [alone, linked] = [createStore({ host: 'alone' }), createStore({ host: 'linked' })]
    link(linked, createStore({ host: 'twin' }))
    const hub = createNode({ host: 'hub', listen: 'tcp://127.0.0.1:0' })
    await hub.ready()
    await createNode({ host: 'visitor', connect: hub.info() }).ready()
    write(saver, room, group, node.store, client)
    await Promise.all([saver, room, group].map((store) => store.settled({ disk: true })))
    await Promise.all([node.store.settled(), client.settled()])
    write(alone, linked, hub.store)`
  )
  t.deepEqual(result, { status: 0, stderr: '' })
})

test('exits with 0 when listeners take the loss, or close has reported it', slow, async (t) => {
  const result = await run(
    t,
    `const caught = createStore({ host: 'caught', expect: ['hub'] })
    write(caught)
    await caught.close().catch(() => {})
    node.store.on('undelivered', (hosts) => console.error(hosts.join()))
    client.on('unsure', ([{ name }]) => console.error(name))
    write(node.store, client)`
  )
  t.deepEqual(result, { status: 0, stderr: 'server\ncalls\n' })
})

test('exits with 1 when process.exit follows the close of a client that has lost a write', slow, async (t) => {
  const { status, stderr } = await run(
    t,
    `const lonely = createClient({ connect: () => new Promise(() => {}) })
    write(lonely)
    await lonely.close()`
  )
  t.deepEqual([status, /client has closed before/.test(stderr)], [1, true], stderr)
})
