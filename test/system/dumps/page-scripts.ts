/**
 * Pages whose `visit` adds to what they have stored, closes nothing, and reports what it finds. A release
 * visits twice before its dump is taken, and page/stored.test.ts goes on with today's package.
 */

/** Adds `count` posts to a store, deletes one of the first visit, and returns the numbers of visits and posts. */
const add = `async function add(store, count) {
  const [visits, posts] = [store.counter('visits'), store.set('posts')]
  visits.increment()
  for (let i = 0; i < count; i += 1) posts.add(visits.value + '/' + i)
  posts.delete('1/' + visits.value)
  await store.settled({ disk: true })
  return [visits.value, posts.values().length]
}`

export const store = `import { createNode, openJournal } from 'pull-gossip/browser'
import { set } from 'pull-gossip/kinds'
${add}
globalThis.visit = async () => {
  const { store } = createNode({ journal: await openJournal('ann'), kinds: [set] })
  return { isSameHost: store.host === (localStorage.host ??= store.host), values: await add(store, 300) }
}`

export const keptNode = `import { keepNode } from 'pull-gossip/browser'
import { set } from 'pull-gossip/kinds'
import { createKeys, signed } from 'pull-gossip/signed'
${add}
globalThis.visit = async () => {
  const keys = JSON.parse(localStorage.keys ??= JSON.stringify(await createKeys()))
  const options = { signed: await signed({ keys, follow: [] }), net: 'club', connect: '/gossip', kinds: [set] }
  const tab = keepNode('club', () => options)
  while (tab.value === null) await new Promise((resolve) => setTimeout(resolve, 5))
  return add(tab.value.store, 10)
}`

export const rooms = `import { createSecret, openGroup } from 'pull-gossip/private'
import { createRooms } from 'pull-gossip/rooms'
${add}
globalThis.visit = async () => {
  const group = await openGroup(localStorage.secret ??= await createSecret())
  const rooms = await createRooms({ journal: 'ann', options: (name) => name === group.room ? { group } : {} })
  const found = { isSameHost: rooms.host === (localStorage.host ??= rooms.host), rooms: rooms.names().length }
  return { ...found, lunch: await add(await rooms.open('lunch'), 300), group: await add(await rooms.open(group.room), 10) }
}`

/** Each visit begins a group, and tries to log out offline. */
export const groups = `import { createGroups } from 'pull-gossip/groups'
${add}
globalThis.visit = async () => {
  const groups = await createGroups({ journal: 'ann' })
  await groups.create()
  const values = []
  for (const { id } of groups.list.value) values.push(await add(await groups.open(id), 10))
  const [{ link }] = groups.list.value
  localStorage.secret ??= link.split('#')[1]
  const logout = await groups.erase({ timeoutMs: 50 }).catch(({ code }) => code)
  return { values, isSameLink: link.endsWith(localStorage.secret), logout }
}`

export const client = `import { createClient } from 'pull-gossip/client'
globalThis.client = createClient({ keep: 'ann' })
globalThis.visit = async () => {
  const visits = localStorage.visits = Number(localStorage.visits ?? 0) + 1
  client.counter('votes').increment(2)
  client.register('dish/' + visits).write({ name: 'soup' })
  client.set('posts').add('post ' + visits)
  await client.close()
}`
