/**
 * Short histories in which a write to a set or a deletion could count twice, be lost, or be overtaken.
 */
import { sceneOf, type Story } from './stories.js'
import { World } from './world.js'

export const mayEdit = { authorize: () => ({ sets: true, expire: true, delete: true }) }

export const editStories = {
  'deletes once when a tunnel swallows the answer, and the name is written meanwhile': async () => {
    const { world, server, page } = await sceneOf(mayEdit)
    const counter = server.node.store.counter('x')
    counter.increment(5)
    page.end.isHeld = true
    page.client.delete({ kind: 'counter', name: 'x' })
    await world.run(300)
    counter.increment(2)
    await world.run(20_000)
    return [[counter.value, page.client.counter('x').value, page.client.status.value.pending], [2, 2, 0]]
  },

  "removes a page's addition when the page reloads while its new server lacks that addition": async () => {
    const world = new World()
    const [a, b] = [world.server('a', mayEdit), world.server('b', { ...mayEdit, connect: [] })]
    await world.run(500)
    const page = world.page({ storage: world.storage() })
    page.client.set('cart').add('tea')
    await world.run(500)
    page.options.route = () => b
    page.client.reconnect()
    await world.run(500)
    await page.hide('gone', () => page.client.set('cart').delete('tea'))
    const next = world.page(page.options)
    await world.run(2_000)
    void b.node.connect('sim://a')
    await world.run(6_000)
    return [[a.node.store.set('cart').size, next.client.status.value.pending, next.events], [0, 0, []]]
  },

  'keeps the order of the writes to a name when a load balancer leads the page to another server': async () => {
    const world = new World()
    const [a, b] = [world.server('a', mayEdit), world.server('b', mayEdit)]
    let route = a
    const page = world.page({ route: () => route })
    const { client } = page
    a.node.store.counter('x').increment(5)
    await world.run(1_000)
    page.end.other.isHeld = true
    client.set('s').add('e')
    client.delete({ kind: 'counter', name: 'x' })
    await world.run(100)
    route = b
    a.kill()
    client.reconnect()
    client.set('s').delete('e')
    for (const name of ['x', 'other']) client.counter(name).increment()
    await world.run(1_000)
    const meanwhile = [b.counter('x'), b.counter('other')]
    a.start()
    await world.run(40_000)
    return [[meanwhile, b.node.store.set('s').values(), b.counter('x'), client.status.value.pending], [[5, 1], [], 1, 0]]
  },

  'keeps the order of the writes to a set when the page comes back by the Back button': async () => {
    const outcomes = new Set<string>()
    for (let seed = 1; seed <= 10; seed += 1) {
      const { world, server, page } = await sceneOf(mayEdit, (world) => ({ storage: world.storage() }), seed)
      const set = page.watch(page.client.set('s'))
      page.isOffline = true
      page.dispatch('offline')
      for (const element of ['gone', 'kept']) set.add(element)
      await page.hide('frozen')
      await world.run(100)
      page.isOffline = false
      page.show()
      set.delete('gone')
      await world.run(2_000)
      outcomes.add(`${server.node.store.set('s').values().join()} ${set.value.join()}`)
    }
    return [[...outcomes], ['kept kept']]
  },

  'keeps a write to a register that follows its deletion, when both were made offline': async () => {
    const { world, server, page } = await sceneOf(mayEdit)
    const register = server.node.store.register('r')
    register.write('old')
    await world.run(100)
    page.isOffline = true
    page.dispatch('offline')
    page.client.delete({ kind: 'register', name: 'r' })
    await world.run(100)
    register.write('new')
    page.isOffline = false
    await world.run(30_000)
    return [[register.value, page.client.status.value.pending], ['new', 0]]
  },

  'keeps a deletion and the writes to a set whole when the server is killed while its journal is written': async () => {
    const outcomes = new Set<string>()
    for (let seed = 1; seed <= 25; seed += 1) {
      const { world, server, page } = await sceneOf({ ...mayEdit, limits: { elementsMax: 100 } }, () => ({}), seed)
      const elements = Array.from({ length: 70 }, (_, i) => `${i}`)
      for (const element of ['old', ...elements]) server.node.store.set('s').add(element)
      server.node.store.counter('x').increment(5)
      await world.run(300)
      // These removals compact the set.
      for (const element of elements) page.client.set('s').delete(element)
      page.client.set('s').add('new')
      page.client.delete({ kind: 'counter', name: 'x' })
      for (let i = 0; i < 100 && server.counter('x') > 0; i += 1) await world.run(0.1)
      await world.run(0.1)
      server.kill().start()
      await world.run(1_000)
      server.kill().start()
      await world.run(3_000)
      outcomes.add(
        JSON.stringify([server.node.store.set('s').values().sort(), server.counter('x'), page.client.status.value.pending])
      )
    }
    return [[...outcomes], [JSON.stringify([['new', 'old'], 0, 0])]]
  },

  'does not list a deleted value again when the next write to its register is refused': async () => {
    const { world, page } = await sceneOf({ authorize: () => ({ delete: true, write: ({ value }) => value !== 'wrong' }) })
    const [list, note, shown] = [page.client.list('note'), page.client.register('note'), [] as string[]]
    list.subscribe(() => shown.push(list.value.join()))
    await world.run(500)
    note.write('old')
    page.client.delete({ kind: 'register', name: 'note' })
    note.write('wrong')
    await world.run(500)
    return [shown, ['note,old', '', 'note,wrong', '']]
  },

  'keeps the writes to registers that it confirms after it was killed while its journal was written': async () => {
    const outcomes = new Set<string>()
    for (let seed = 1; seed <= 12; seed += 1) {
      const { world, server, page } = await sceneOf(mayEdit, () => ({}), seed)
      const names = ['a', 'b', 'c']
      page.client.counter('x').increment()
      for (const name of names) page.client.register(name).write(name)
      for (let i = 0; i < 100 && server.counter('x') === 0; i += 1) await world.run(0.1)
      server.kill().start()
      await world.run(3_000)
      outcomes.add(
        JSON.stringify([names.map((name) => server.node.store.register(name).value), page.client.status.value.pending])
      )
    }
    return [[...outcomes], [JSON.stringify([['a', 'b', 'c'], 0])]]
  }
} satisfies Record<string, Story>
