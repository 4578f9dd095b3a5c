/**
 * Runs one program for each failure of a client, and the healthy programs that come closest to them.
 */
import assert from 'node:assert/strict'
import { ignore } from '../../../lib/base/pull.js'
import { staysQuiet, warns, warnsUnlessHeard } from '../../support/unheard.js'
import { World, type Page, type Server } from './world.js'

const minute = 60_000

/** Lets the server crash while a write is on its way. */
async function crashUnderWrite(world: World, server: Server, { client }: Page): Promise<void> {
  client.counter('n').subscribe(ignore)
  await world.run(1_000)
  client.counter('n').increment()
  await world.run(0)
  server.kill()
}

warnsUnlessHeard('the server refuses writes for lack of a right', /"tags".*ERR_RIGHT.*authorize/, async (ear) => {
  const world = new World()
  world.server('hub')
  const { client } = world.page()
  ear.on(client, 'refused')
  for (const tag of ['a', 'b']) client.set('tags').add(tag)
  await world.run(1_000)
})

staysQuiet('the server has the right that the warning names', async (ear) => {
  const world = new World()
  const { node } = world.server('hub', { authorize: () => ({ read: true, write: true, sets: true }) })
  const { client } = world.page()
  ear.on(client, 'refused')
  client.set('tags').add('a')
  await world.run(1_000)
  assert.ok(node.store.set('tags').has('a'))
})

warnsUnlessHeard('the server refuses writes with ever new codes', /refused with "CODE 1".*limits/, async (ear) => {
  const world = new World()
  world.server('hub')
  const page = world.page()
  ear.on(page.client, 'refused')
  page.client.counter('n').subscribe(ignore)
  await world.run(1_000)
  const { end } = page
  const { onData } = end
  let count = 0
  end.onData = (data) => {
    const text = data && Buffer.from(data).toString().replaceAll('ERR_RIGHT', () => `CODE ${count += 1}`)
    onData?.(text === null ? null : Buffer.from(text))
  }
  for (let i = 0; i < 20; i += 1) page.client.set('tags').add(`tag ${i}`)
  await world.run(5_000)
  assert.equal(count, 20)
})

warnsUnlessHeard('keep has no IndexedDB, as under jsdom', /keep cannot use IndexedDB.*event error/, async (ear) => {
  const world = new World()
  const server = world.server('hub')
  const { client } = world.page({ keep: 'ann' })
  ear.on(client, 'error')
  client.counter('n').increment()
  await world.run(1_000)
  assert.equal(server.counter('n'), 1)
})

warnsUnlessHeard('the server has lost its memory', /lost track.*journal/, async (ear) => {
  const world = new World()
  const [server, page] = [world.server('hub', {}, false), world.page()]
  ear.on(page.client, 'unsure')
  await crashUnderWrite(world, server, page)
  server.start()
  await world.run(2 * minute)
})

warnsUnlessHeard('a client closes with an unconfirmed write', /has closed.*settled/, async (ear) => {
  const world = new World()
  const [server, page] = [world.server('hub'), world.page()]
  ear.on(page.client, 'unsure')
  await crashUnderWrite(world, server, page)
  void page.client.close()
  await world.run(2_000)
})

warnsUnlessHeard('no server answers, and settled waits', /not reached.*Check the address/, async (ear) => {
  const world = new World()
  const { client } = world.page()
  ear.on(client, 'backoff')
  client.counter('n').increment()
  void client.settled()
  await world.run(3 * minute)
})

warnsUnlessHeard('the function in connect keeps throwing', /no token.*option connect/, async (ear) => {
  const world = new World()
  const { client } = world.page({ connect: () => Promise.reject(new Error('no token')) })
  ear.on(client, 'backoff')
  client.counter('n').subscribe(ignore)
  await world.run(3 * minute)
})

warns('writes wait for a server that has come back under another name', /wait for the server.*host name/, async () => {
  const world = new World()
  const server = world.server('pod-1')
  await crashUnderWrite(world, server, world.page({ route: () => world.servers.at(-1) }))
  world.server('pod-2', { connect: [] })
  await world.run(3 * minute)
})

staysQuiet('the server restarts with its journal while a write is on its way', async (ear) => {
  const world = new World()
  const [server, page] = [world.server('hub'), world.page()]
  for (const event of ['backoff', 'unsure'] as const) ear.on(page.client, event)
  await crashUnderWrite(world, server, page)
  await world.run(3_000)
  server.start()
  await world.run(3 * minute)
  assert.equal(server.counter('n'), 1)
})

staysQuiet('one request for a token fails', async (ear) => {
  const world = new World()
  world.server('hub')
  const failures = [new Error('no token')]
  const { client } = world.page({
    connect: () => (failures.length > 0 ? Promise.reject(failures.pop()) : 'wss://site.test/')
  })
  ear.on(client, 'backoff')
  client.counter('n').subscribe(ignore)
  await world.run(minute)
  assert.ok(client.coherent)
})

staysQuiet('a short-lived write expires while the server is away', async (ear) => {
  const world = new World()
  const server = world.server('hub', { authorize: () => ({ read: true, write: true, expire: true }) }).kill()
  const page = world.page()
  page.client.register('typing').write('Ann', { expire: world.date() + 3_000 })
  ear.on(page.client, 'refused')
  await world.run(5_000)
  server.start()
  await world.run(minute)
  assert.deepEqual([page.client.coherent, server.node.store.register('typing').value], [true, undefined])
})

staysQuiet('a server cannot forward the write of a client that has moved to it', async () => {
  const world = new World()
  const [a, b] = [world.server('a'), world.server('b')]
  let route = a
  await world.run(1_000)
  await crashUnderWrite(world, a, world.page({ route: () => route }))
  route = b
  await world.run(10_000)
  void b.node.close()
  await world.run(5_000)
})
