/**
 * Tests a client's writes to a register that a wrong clock has dated.
 */
import test from 'tape'
import { mayEdit } from './edit-stories.js'
import { World, type Page } from './world.js'

test('replaces and deletes a register that it has not read when that is dated ten hours ahead', async (t) => {
  const world = new World()
  const { store } = world.server('a', { authorize: () => ({ delete: true }) }).node
  world.skippedMs = 10 * 3_600_000
  for (const name of ['status', 'note']) store.register(name).write('ahead')
  world.skippedMs = 0
  const { client } = world.page()
  client.register('status').write('open')
  client.delete({ kind: 'register', name: 'note' })
  await world.run(1_000)
  t.deepEqual([store.register('status').value, store.register('note').value], ['open', undefined])
})

/** Two linked servers, whose register is dated five minutes ahead. The page's first write to it is confirmed at `a`. */
async function sceneOf(first: (page: Page) => unknown) {
  const world = new World()
  const [a, b] = [world.server('a', mayEdit), world.server('b', mayEdit)]
  const laptop = world.server('laptop', { now: () => world.date() + 300_000 })
  laptop.node.store.register('draft').write('ahead')
  const page = world.page()
  await world.run(1_000)
  laptop.kill()
  first(page)
  await world.run(1_000)
  return { world, a, b, page }
}

const firsts: Record<string, (page: Page) => unknown> = {
  write: ({ client }) => client.register('draft').write('first'),
  deletion: ({ client }) => client.delete({ kind: 'register', name: 'draft' })
}

for (const [what, first] of Object.entries(firsts)) {
  test(`lets a write win against its page's earlier ${what} at another server, when a wrong clock wrote before both`, async (t) => {
    const { world, a, b, page } = await sceneOf(first)
    page.options.route = () => b
    page.client.reconnect()
    world.skippedMs = 250_000
    await world.run(1_000)
    page.client.register('draft').write('second')
    await world.run(1_000)
    t.deepEqual([a, b].map(({ node }) => node.store.register('draft').value), ['second', 'second'])
  })

  test(`lets a write win against the ${what} before a reload, when a wrong clock wrote before both`, async (t) => {
    const { world, a, page } = await sceneOf(first)
    await page.hide('gone')
    world.skippedMs = 250_000
    world.page().client.register('draft').write('second')
    await world.run(1_000)
    t.equal(a.node.store.register('draft').value, 'second')
  })
}
