/**
 * Subscribers hear of every new value, until their store closes.
 */
import type { Store } from '../../../index.js'
import { presence, records } from '../../../addons/entries/records.js'
import { arrivalMs, minute, second } from '../world/time.js'
import { watchValues } from '../world/watch.js'
import type { Case } from '../world/world.js'

type Handle = { readonly value: unknown; subscribe(listener: () => void): unknown }

/** Opens a handle, with a write that changes its value. */
type Open = (store: Store) => [handle: Handle, write: (step: number) => unknown]

/** Each write inserts a row that the handle shows. */
function rowsAs(handleOf: (list: ReturnType<typeof listAt>) => Handle): Open {
  return (store) => [handleOf(listAt(store)), (step) => listAt(store).insert({ step, tag: 'job' })]
}

const listAt = (store: Store) => records(store, 'job/')

const handles: Record<string, Open> = {
  'counter': (store) => [store.counter('calls'), () => store.counter('calls').increment()],
  'register': (store) => [store.register('step'), (step) => store.register('step').write(step)],
  'set': (store) => [store.set('steps'), (step) => store.set('steps').add(String(step))],
  'query': (store) => [store.query({ prefix: 'n/' }), (step) => store.counter(`n/${step}`).increment()],
  'list': rowsAs((list) => list),
  'window': rowsAs((list) => list.newest(2)),
  'view': rowsAs((list) => list.where('tag', 'job')),
  "view's window": rowsAs((list) => list.where('tag', 'job').newest(2)),
  "view's count": rowsAs((list) => list.where('tag', 'job').count),
  'row': (store) => {
    const id = listAt(store).insert({})
    return [listAt(store).row(id), (step) => listAt(store).update(id, { step })]
  },
  'presence': (store) => [presence(store, 'here/'), (step) => presence(store, 'here/').here(step)]
}

export const subscriptions: Case[] = [{
  name: 'calls a subscriber once for the remote changes of a turn, and again when they expire',
  async play(t, world) {
    const { ann, bob } = await world.pair()
    const [hers, his] = [watchValues(ann.store.set('guests')), watchValues(bob.store.set('guests'))]
    for (const guest of ['carl', 'dora']) ann.store.set('guests').add(guest, { expire: world.date() + 10 * second })
    t.deepEqual(hers, [['carl'], ['carl', 'dora']], 'a local write calls at once')
    await world.run(9.9 * second)
    t.deepEqual(his, [['carl', 'dora']])
    await world.run(0.2 * second)
    t.deepEqual(his, [['carl', 'dora'], []])
  }
}, {
  name: 'calls no listener of a handle inside another, and each with the last value, when listeners write',
  async play(t, world) {
    const { ann: { store } } = await world.pair()
    for (const [what, open] of Object.entries(handles)) {
      const [handle, write] = open(store)
      const heard = ['', '']
      let step = 0
      let depth = 0
      let depthMax = 0
      for (const which of [0, 1]) {
        handle.subscribe(() => {
          depth += 1
          depthMax = Math.max(depthMax, depth)
          heard[which] = JSON.stringify(handle.value)
          if (step < 5) write(step += 1)
          depth -= 1
        })
      }
      write(step)
      await world.run(second)
      const last = JSON.stringify(handle.value)
      t.deepEqual({ step, depthMax, heard }, { step: 5, depthMax: 1, heard: [last, last] }, what)
    }
  }
}, {
  name: 'shows the present value of each handle inside the event change, after local and remote writes',
  async play(t, world) {
    const { ann, bob } = await world.pair()
    for (const [what, open] of Object.entries(handles)) {
      const [handle, write] = open(ann.store)
      const [, writeRemotely] = open(bob.store)
      let drawn = JSON.stringify(handle.value)
      const draw = (): void => void (drawn = JSON.stringify(handle.value))
      ann.store.on('change', draw)
      for (const [step, change] of [write, writeRemotely, write].entries()) {
        change(step)
        await world.run(arrivalMs)
        t.equal(drawn, JSON.stringify(handle.value), what)
      }
      ann.store.off('change', draw)
    }
  }
}, {
  name: "tells listeners and queries only the users' changes when a peer writes after a pause",
  async play(t, world) {
    const { pub, ann, bob } = await world.pair()
    const changes: unknown[] = []
    bob.store.on('change', ({ kind, name, host }, from) => changes.push([kind, name, host, from]))
    const pages = [watchValues(bob.store.query({})), watchValues(bob.store.query({ kind: 'counter', order: 'value' }))]
    await world.run(minute)
    ann.store.counter('calls').increment(5)
    await world.run(5 * second)
    t.deepEqual(changes, [['counter', 'calls', ann.host, pub.host]])
    for (const seen of pages) t.deepEqual(seen.map(({ rows }) => rows), [[{ kind: 'counter', name: 'calls', value: 5 }]])
  }
}, {
  name: 'ends iterators and sources, and calls no listener, when the store is closed',
  async play(t, world) {
    const { ann, bob: { store } } = await world.pair()
    const heard: unknown[][] = [watchValues(store.counter('calls')), watchValues(store.query({}))]
    store.on('change', (change) => heard.push([change]))
    const next = store.counter('calls').changes().next()
    const end = new Promise((resolve) => store.changes({ live: true })(null, resolve))
    await world.wait(store.close())
    t.deepEqual(await world.wait(Promise.all([next, end]), 0), [{ done: true, value: undefined }, true])
    ann.store.counter('calls').increment()
    await world.run(5 * second)
    t.deepEqual(heard.flat(), [])
  }
}]
