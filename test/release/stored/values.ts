/**
 * Samples of each data type in journals, exports and renewals, and of what a relay, a clients'
 * server or a member of a mesh stores about others.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tape'
import WebSocket from 'ws'
import * as main from '../../../index.js'
import type * as clients from '../../../addons/entries/client.js'
import * as files from '../../../addons/entries/journal.js'
import * as kinds from '../../../addons/entries/kinds.js'
import * as nodes from '../../../addons/entries/node.js'
import { exportOf, filesOf, placeOf, withHost } from '../../addons/journal/renew/folders.js'
import { program } from '../../support/built.js'
import { eventually } from '../../support/deadline.js'
import { inThread } from '../../support/thread.js'
import { isAtLeast, load, type Opening, type Sample } from './sample.js'

type Package = typeof main & typeof files
type Kinds = Pick<typeof kinds, 'budget' | 'distinct' | 'slidingWindow'>

/** The name of each net's folder. A renewal adds to the net, which the longest one has no room for. */
const nets = { 'no-net': undefined, 'short-net': 'shop', 'long-net': 'n'.repeat(64) }

const kindsOf = ({ budget, distinct, slidingWindow }: Kinds) => [budget, distinct, slidingWindow]

function writeBuiltIn(store: main.Store): void {
  for (let n = 1; n <= 20; n += 1) {
    store.counter('calls').increment(n)
    store.counter('minutes').decrement(n * 2)
    store.register('calls').write({ by: store.host, n })
    store.set('other').add(`${n % 3}`)
    store.set('other').delete(`${(n + 1) % 3}`)
  }
}

function writeKinds(store: main.Store, { budget, distinct, slidingWindow }: Kinds): void {
  store.use(budget, 'quota').grant(10)
  store.use(budget, 'quota').spend(4)
  store.use(slidingWindow, 'calls').add(3)
  store.use(distinct, 'callers').add('ann')
}

function checkKinds(t: Test, store: main.Store, { isYearsLater }: Opening, what: string): void {
  const { budget, distinct, slidingWindow } = kinds
  const held = [store.use(budget, 'quota').left, store.use(slidingWindow, 'calls').value, store.use(distinct, 'callers').value]
  t.deepEqual(held, [6, isYearsLater ? 0 : 3, 1], what)
}

function checkValues(t: Test, store: main.Store, opening: Opening, what: string): void {
  t.deepEqual(
    [
      store.counter('calls').value,
      store.counter('minutes').value,
      store.register('calls').value,
      store.set('other').values().sort()
    ],
    [210, -420, { by: 'alpha', n: 20 }, ['1', '2']],
    what
  )
  if (isAtLeast(opening.version, '0.2.0')) checkKinds(t, store, opening, what)
}

async function checkExport(t: Test, file: string, options: Partial<main.StoreOptions>, opening: Opening): Promise<void> {
  const store = main.createStore({ ...options, host: 'beta', kinds: kindsOf(kinds) })
  t.deepEqual((await store.importFrom(readFileSync(file, 'utf8'))).refused, {}, 'no line is refused')
  checkValues(t, store, opening, file)
  await store.close()
}

/** For each net: a journal and its export. */
export const values: Sample = {
  name: 'values',
  async write(project, folder, version) {
    const old = await load<Package>(project, '.', './journal')
    const its = isAtLeast(version, '0.2.0') ? await project.load<Kinds>('./kinds') : null
    for (const [name, net] of Object.entries(nets)) {
      const journal = await old.openJournal(join(folder, name))
      const store = old.createStore({ host: 'alpha', net, journal, ...its && { kinds: kindsOf(its) } })
      writeBuiltIn(store)
      if (its !== null) writeKinds(store, its)
      writeFileSync(join(folder, `${name}.ndjson`), await exportOf(store))
      await store.close()
    }
    return null
  },
  async check(t, folder, _, opening) {
    const at = placeOf()
    if (opening.isYearsLater && !opening.isInPlace) {
      const { code, err } = await inThread(program, {
        args: ['journal', 'export', join(folder, 'no-net'), '--output', at('lines')]
      })
      t.equal(code, 0, err)
      await checkExport(t, at('lines'), {}, opening)
    }
    for (const [name, net] of Object.entries(nets)) {
      const [journal, backup] = [join(folder, name), join(folder, `${name}.ndjson`)]
      await checkExport(t, backup, { net }, opening)

      const { generation } = await files.renew({ from: journal, to: at(name) })
      await withHost(at(name), { net, generation }, async (store) => {
        t.match(await store.importFrom(readFileSync(backup, 'utf8')).then(String, String), /ERR_IMPORT.*no generation/)
        checkValues(t, store, opening, `${name}, renewed`)
      })
      const before = filesOf(journal)
      t.match(await withHost(journal, { net, generation }, String).catch(String), /ERR_JOURNAL.*no generation/)
      t.deepEqual(filesOf(journal), before, 'a refused journal is untouched')

      await withHost(journal, { net }, (store) => {
        checkValues(t, store, opening, name)
        if (opening.isInPlace && isAtLeast(opening.version, '0.2.0')) {
          t.ok(store.use(kinds.budget, 'quota').spend(6), 'the host still has its rights')
        }
      })
    }
  }
}

/** A journal that the release has renewed, and its export. */
export const renewed: Sample<{ generation: Awaited<ReturnType<typeof files.renew>>['generation'] }> = {
  name: 'renewed',
  since: '0.5.0',
  async write(project, folder) {
    const old = await load<Package & Kinds>(project, '.', './journal', './kinds')
    const [from, to, options] = [placeOf()('old'), join(folder, 'new'), { host: 'alpha', net: 'shop', kinds: kindsOf(old) }]
    const before = old.createStore({ ...options, journal: await old.openJournal(from) })
    writeBuiltIn(before)
    writeKinds(before, old)
    await before.close()
    const { generation } = await old.renew({ from, to })
    const after = old.createStore({ ...options, generation, journal: await old.openJournal(to) })
    writeFileSync(join(folder, 'export.ndjson'), await exportOf(after))
    await after.close()
    return { generation }
  },
  async check(t, folder, { generation }, opening) {
    const options = { net: 'shop', generation }
    await withHost(join(folder, 'new'), options, (store) => checkValues(t, store, opening, 'the journal'))
    await checkExport(t, join(folder, 'export.ndjson'), options, opening)
  }
}

/** The journal of a relay, with data types that it does not know. Before 0.4.0, deletions are such types. */
export const relayed: Sample = {
  name: 'relayed',
  async write(project, folder) {
    const old = await load<Package>(project, '.', './journal')
    const relay = old.createStore({ host: 'alpha', journal: await old.openJournal(folder) })
    const peer = main.createStore({ host: 'beta', kinds: kindsOf(kinds) })
    relay.counter('votes').increment(10)
    relay.register('motd').write('a secret')
    main.link(peer, relay)
    await eventually(() => peer.names().length === 2)
    for (const prefix of ['votes', 'motd']) await peer.deleteAll({ prefix })
    writeKinds(peer, kinds)
    await peer.settled()
    await Promise.all([peer.close(), relay.close()])
    return null
  },
  async check(t, folder, _, opening) {
    await withHost(folder, {}, async (store) => {
      checkKinds(t, store, opening, 'the types that the relay did not know')
      t.deepEqual([store.names('votes'), store.names('motd'), store.counter('votes').increment().value], [[], [], 1])
      await store.compact()
    })
    t.notOk(readFileSync(join(folder, 'journal'), 'latin1').includes('a secret'))
  }
}

/** The journal of a server that a client has written to. */
export const visits: Sample = {
  name: 'visits',
  since: '0.3.0',
  async write(project, folder) {
    const old = await load<typeof nodes & typeof clients>(project, './node', './client')
    const node = old.createNode({ host: 'alpha', listen: 'ws://127.0.0.1:0', journal: folder })
    await node.ready()
    const client = old.createClient({ connect: node.info() ?? '', WebSocket })
    for (const amount of [1, 2]) client.counter('n').increment(amount)
    await client.settled()
    await node.close()
    await client.close()
    return null
  },
  async check(t, folder) {
    t.equal(await withHost(folder, {}, (store) => store.counter('n').increment().value), 4)
  }
}

/** The journal of a member of a mesh, which lists the other member. */
export const members: Sample = {
  name: 'members',
  since: '0.20.0',
  async write(project, folder) {
    const { createNode } = await project.load<typeof nodes>('./node')
    const alpha = createNode({ host: 'alpha', listen: 'tcp://127.0.0.1:0', mesh: true, expect: 'all', journal: folder })
    await alpha.ready()
    const beta = createNode({ host: 'beta', listen: 'tcp://127.0.0.1:0', connect: alpha.info() ?? '', mesh: true, expect: 'all' })
    await beta.ready()
    beta.store.counter('n').increment()
    await beta.store.settled()
    await alpha.close()
    await beta.close()
    return null
  },
  async check(t, folder) {
    const alpha = nodes.createNode({ host: 'alpha', listen: 'tcp://127.0.0.1:0', mesh: true, expect: 'all', journal: folder })
    await eventually(() => alpha.info() != null)
    t.deepEqual(alpha.store.counter('n').read(), { coherent: false, value: 1 }, 'it waits for the other member')
    await alpha.close()
  }
}
