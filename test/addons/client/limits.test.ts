/**
 * Tests each limit for clients at its value and one above.
 */
import { edge } from '../../support/limits.js'
import { told } from '../../support/nodes.js'
import { World, type Server } from './world.js'

edge('clientsMax', 'so many clients are served, and one more gets in when another leaves', async (t) => {
  const world = new World()
  const refused = told(world.server('a', { limits: { clientsMax: 2 } }).node, 'refused')
  await world.run(10)
  const pages = [world.page(), world.page(), world.page()]
  await world.run(100)
  t.deepEqual([pages.map(({ client }) => client.coherent), refused[0]], [[true, true, false], 'refused clientsMax null'])
  await pages[0]?.client.close()
  await world.run(5_000)
  t.ok(pages[2]?.client.coherent)
})

edge('clientAmountMax', 'a client may add or subtract so much at a time, and no more', async (t) => {
  const world = new World()
  const server = world.server('a', { limits: { clientAmountMax: 5 } })
  const page = world.page()
  for (const amount of [5, 6, -6, -5, 1]) page.client.counter('x').increment(amount)
  await world.run(2_000)
  t.deepEqual(
    [server.counter('x'), page.events.filter((one) => one.startsWith('refused'))],
    [1, Array(2).fill('refused x ERR_RANGE')]
  )
})

edge('clientBytesMax', 'so many bytes may wait for slow clients, and beyond it the slowest is disconnected', async (t) => {
  // The connection takes the first five rows. The sixth waits, with its comma and the message's end.
  const waitingBytes = 2 * `,["r5",1740800000010240,"${'x'.repeat(16_000)}"]]]]}\n\n`.length
  for (const [clientBytesMax, clients] of [[waitingBytes, 1], [waitingBytes - 1, 0]]) {
    const world = new World()
    const { node, connections } = world.server('a', { limits: { clientBytesMax } })
    await world.run(10)
    for (let i = 0; i < 6; i += 1) node.store.register(`r${i}`).write('x'.repeat(16_000))
    const page = world.page()
    await world.run(200)
    for (const connection of connections) connection.isFull = true
    page.isOffline = true
    page.watch(page.client.list('r'))
    await world.run(200)
    t.equal(node.listening.clients?.size, clients)
  }
})

edge('clientPercentMax', 'changed values take so much of the time, and the server rests for the remainder', async (t) => {
  // The time goes into building a message, or into sending it over a WebSocket.
  for (const [clientPercentMax, readMs, sendMs] of [[50, 100, 0], [20, 100, 0], [50, 0, 100], [20, 0, 100]] as const) {
    const world = new World()
    const read = (): boolean => (server.busyMs += readMs) >= 0
    const server: Server = world.server('a', { limits: { clientPercentMax }, authorize: () => ({ read }) })
    server.sendMs = sendMs
    await world.run(10)
    const page = world.page()
    page.watch(page.client.counter('x'))
    for (let i = 0; i < 400; i += 1) {
      server.node.store.counter('x').increment()
      await world.run(10)
    }
    const percent = 100 * server.busyMs / (server.busyMs + 4_000)
    t.ok(Math.abs(percent - clientPercentMax) < 4, `${percent.toFixed(1)} % of ${clientPercentMax}`)
  }
})

edge('visitsMax', 'so many ended visits are remembered; a write of the one before them is unsure', async (t) => {
  for (const [later, events] of [[1, []], [2, ['unsure x']]] as const) {
    const world = new World()
    const server = world.server('a', { limits: { visitsMax: 2 } })
    await world.run(10)
    const page = world.page()
    await world.run(200)
    page.end.isHeld = page.isOffline = true
    page.client.counter('x').increment()
    await world.run(200)
    page.end.close()
    for (let i = 0; i < later; i += 1) {
      const { client } = world.page()
      client.counter('y').increment()
      void client.close()
      await world.run(200)
    }
    page.isOffline = false
    await world.run(30_000)
    t.deepEqual(
      [server.counter('x'), page.client.status.value.pending, page.events.filter((one) => one.startsWith('unsure'))],
      [1, 0, events]
    )
  }
})
