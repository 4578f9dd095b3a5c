/**
 * Tests that a client's write is made only under the login of the user who wrote it.
 */
import test from 'tape'
import { slow } from '../../support/slow.js'
import type { Storage } from './storage.js'
import { sceneOf } from './stories.js'
import type { Page, World } from './world.js'

type Scene = { world: World; page: Page; made: string[] }

/** Connects a page. `made` gets the user and the name of each write that the server makes. */
async function loginOf(user: string | undefined, hasKeep = false): Promise<Scene> {
  const made: string[] = []
  const { world, page } = await sceneOf(
    { authorize: ({ id }) => ({ write: ({ name }) => made.push(`${id ?? 'guest'} ${name}`) > 0 }) },
    (one) => ({ ...user !== undefined && { user }, ...hasKeep && { storage: one.storage() } })
  )
  return { world, page, made }
}

/** Writes the counter and the register `sent` on a line that has just died, and then the counter `unsent`. */
async function writeOffline({ world, page }: Scene): Promise<void> {
  page.end.other.isHeld = true
  page.client.counter('sent').increment()
  page.client.register('sent').write(1)
  await world.run(100)
  page.isOffline = true
  page.dispatch('offline')
  page.client.counter('unsent').increment()
  await world.run(100)
}

async function logIn({ world, page }: Scene, user: string | undefined): Promise<void> {
  Object.assign(page.options, { user })
  page.isOffline = false
  page.client.reconnect()
  await world.run(1_000)
}

const madeBy = (user: string): string[] => [`${user} sent`, `${user} sent`, `${user} unsent`]

test("reports a user's writes, and sends only the next user's, when that one logs in", async (t) => {
  const scene = await loginOf('ann')
  const { page, made } = scene
  await writeOffline(scene)
  const login = logIn(scene, 'bob')
  page.client.counter('own').increment()
  await login
  t.deepEqual(
    [made, page.told('refused'), page.told('unsure')],
    [['bob own'], ['refused unsent ERR_RIGHT'], ['unsure sent,sent']]
  )
  t.deepEqual([page.client.counter('unsent').valueSoFar, page.client.status.value.pending], [0, 0])
})

test('reports the replaced writes to a register too when another user logs in', async (t) => {
  const scene = await loginOf('ann')
  scene.page.dispatch('offline')
  for (const version of [1, 2]) scene.page.client.register('note').write(version)
  await logIn(scene, 'bob')
  t.deepEqual(scene.page.told('refused'), ['refused note ERR_RIGHT', 'refused note ERR_RIGHT'])
})

for (const [before, after] of [['ann', 'ann'], [undefined, 'ann'], ['ann', undefined]]) {
  test(`sends the writes of ${before ?? 'a guest'} when the page connects again as ${after ?? 'a guest'}`, async (t) => {
    const scene = await loginOf(before)
    await writeOffline(scene)
    await logIn(scene, after)
    t.deepEqual([scene.made, scene.page.told('refused'), scene.page.told('unsure')], [madeBy(after ?? 'guest'), [], []])
  })
}

test("holds a user's writes in keep, and reports them once, until that user is back", async (t) => {
  const scene = await loginOf('ann', true)
  const { world, page, made } = scene
  await writeOffline(scene)
  await page.hide('gone')
  const seen = []
  for (const user of ['bob', 'bob', 'ann', 'ann']) {
    const next = world.page({ ...page.options, user })
    const unsent = next.watch(next.client.counter('unsent'))
    await world.run(1_000)
    seen.push([unsent.value, next.client.status.value.pending, next.events.length])
    await next.hide('gone')
  }
  t.deepEqual(seen, [[0, 0, 1], [0, 0, 0], [1, 0, 0], [1, 0, 0]])
  t.deepEqual([made.sort(), page.options.storage?.size], [madeBy('ann'), 0])
})

test('sends the writes that keep has held when their user logs in again on the same page', async (t) => {
  const scene = await loginOf('ann', true)
  await writeOffline(scene)
  await logIn(scene, 'bob')
  t.deepEqual(scene.made, [])
  await logIn(scene, 'ann')
  t.deepEqual(scene.made.sort(), madeBy('ann'))
})

test("holds a user's writes in keep, and sends only a guest's own, when the page connects as a guest", async (t) => {
  const scene = await loginOf('ann', true)
  const { page, made } = scene
  await writeOffline(scene)
  const logout = logIn(scene, undefined)
  page.client.counter('own').increment()
  await logout
  t.deepEqual([made.splice(0), page.told('unsure')], [['guest own'], ['unsure sent,sent,unsent']])
  await logIn(scene, 'ann')
  t.deepEqual(made.sort(), madeBy('ann'))
})

test("does not send a user's writes under the next login when they follow a reconnect() that has failed", async (t) => {
  const scene = await loginOf('ann')
  const { world, page, made } = scene
  page.isOffline = true
  page.client.reconnect()
  page.client.counter('during').increment()
  await world.run(11_000)
  page.client.counter('after').increment()
  await logIn(scene, 'bob')
  t.deepEqual([made, page.told('refused')], [[], ['refused during ERR_RIGHT', 'refused after ERR_RIGHT']])
})

/** Lets the dial of a `reconnect()` fail, and writes during it and afterwards. */
async function writeAfterFailedDial({ world, page }: Scene): Promise<void> {
  page.isOffline = true
  page.client.reconnect()
  page.client.counter('during').increment()
  await world.run(11_000)
  page.client.register('after').write(1)
  await world.run(100)
}

test("does not keep the next user's writes for the previous one when the dial after the login has failed", async (t) => {
  const scene = await loginOf('ann', true)
  const { world, page, made } = scene
  page.isOffline = true
  page.dispatch('offline')
  page.client.register('after').write(0)
  page.options.user = 'bob'
  await writeAfterFailedDial(scene)
  page.isOffline = false
  await world.run(30_000)
  t.deepEqual(
    [page.told('refused'), page.told('unsure')],
    [['refused during ERR_RIGHT', 'refused after ERR_RIGHT'], ['unsure after']]
  )
  await logIn(scene, 'ann')
  t.deepEqual([made, world.servers[0]?.node.store.register('after').value], [['ann after'], 0])
})

for (const users of [['ann'], [undefined, 'ann'], ['bob', 'ann'], [undefined, 'bob', 'ann']]) {
  const isSent = !users.includes('bob')
  const names = users.map((user) => user ?? 'a guest').join(', ')
  test(`${isSent ? 'sends' : 'refuses'} the kept writes after a failed reconnect() of ann when ${names} come next`, async (t) => {
    const scene = await loginOf('ann', true)
    const { world, page, made } = scene
    await writeAfterFailedDial(scene)
    page.crash()
    let refusals = 0
    for (const user of users) {
      const next = world.page({ storage: page.options.storage as Storage, ...user !== undefined && { user } })
      await world.run(1_000)
      refusals += next.told('refused').length
      await next.hide('gone')
    }
    t.deepEqual([made, refusals, page.options.storage?.size], isSent ? [['ann during', 'ann after'], 0, 0] : [[], 2, 0])
  })
}

/** Ann has been connected, and a later page writes before it connects. */
async function writeAfterReload(isOffline: boolean, user: string | undefined, { world, page }: Scene): Promise<Page> {
  await page.hide('gone')
  const route = () => (isOffline ? undefined : world.servers[0])
  const next = world.page({ storage: page.options.storage as Storage, route, ...user !== undefined && { user } })
  next.client.counter('order').increment()
  await world.run(11_000)
  isOffline = false
  return next
}

for (const [user, expected] of [['ann', [['ann order'], []]], ['bob', [[], ['refused order ERR_RIGHT']]]] as const) {
  for (const isReloaded of [false, true]) {
    const where = isReloaded ? 'in the next page' : 'in that page'
    test(`sends a write after an offline reload only as the last user when ${user} logs in ${where}`, async (t) => {
      const scene = await loginOf('ann', true)
      const { world, made } = scene
      let page = await writeAfterReload(true, 'ann', scene)
      if (isReloaded) {
        await page.hide('gone')
        page = world.page({ ...page.options, user })
        page.watch(page.client.counter('order'))
      } else page.options.user = user
      await world.run(30_000)
      t.deepEqual([made, page.told('refused')], expected)
    })
  }
}

test("gives a new page's first write to the user whom its first dial finds", async (t) => {
  const scene = await loginOf('ann', true)
  await writeAfterReload(false, 'bob', scene)
  t.deepEqual(scene.made, ['bob order'])
})

test('gives a write after an offline reload to the next user when a guest was connected last', async (t) => {
  const scene = await loginOf('ann', true)
  await logIn(scene, undefined)
  await writeAfterReload(true, 'bob', scene)
  await scene.world.run(30_000)
  t.deepEqual(scene.made, ['bob order'])
})

test("does not send a user's write under the next login when the dial of the reconnect() before it is cut short", async (t) => {
  const scene = await loginOf('ann')
  const { page, made } = scene
  page.isOffline = true
  page.client.reconnect()
  page.client.counter('order').increment()
  await logIn(scene, 'bob')
  t.deepEqual([made, page.told('refused')], [[], ['refused order ERR_RIGHT']])
})

test('holds 10,000 writes for their users, and drops the oldest at one more', slow, async (t) => {
  for (const [extra, expected] of [[0, [1, 9_999, 0]], [1, [0, 9_999, 1]]] as const) {
    const scene = await loginOf('ann', true)
    const { world, page, page: { client } } = scene
    const writeAs = async (user: string, write: () => unknown): Promise<void> => {
      await logIn(scene, user)
      page.isOffline = true
      page.dispatch('offline')
      write()
    }
    await writeAs('ann', () => {
      client.counter('oldest').increment()
      for (let i = 0; i < 9_999; i += 1) client.counter('others').increment()
    })
    await writeAs('bob', () => client.counter('newest').increment(extra))
    for (const user of ['cat', 'ann', 'bob']) {
      await logIn(scene, user)
      while (client.status.value.pending > 0) await world.run(1_000)
    }
    t.deepEqual(['oldest', 'others', 'newest'].map((name) => world.servers[0]?.counter(name)), expected)
  }
})

test("does not send a user's writes under the next login when they were tried as a guest in between", async (t) => {
  const scene = await loginOf('ann')
  const { world, page, made } = scene
  page.isOffline = true
  page.dispatch('offline')
  page.client.counter('order').increment()
  Object.assign(page.options, { user: undefined })
  page.isOffline = false
  page.sendsLeft = 0
  page.client.reconnect()
  page.client.counter('guests').increment()
  await world.run(500)
  page.sendsLeft = Infinity
  await logIn(scene, 'bob')
  t.deepEqual([made, page.told('unsure'), page.client.status.value.pending], [[], ['unsure order,guests'], 0])
})

test('does not tell a page the name that admit has returned', async (t) => {
  const { world, server } = await sceneOf()
  let text = ''
  const end = server.dial({ client: 'default', user: 'secret' })
  if (end !== null) end.onData = (data) => text += Buffer.from(data ?? []).toString()
  await world.run(100)
  t.deepEqual([/"user":"\w+"/.test(text), text.includes('secret')], [true, false])
})
