// Journals, exports and imports by every call and option that docs/journal.md of the released version lists.
import { MemoryLevel } from 'memory-level'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { Writable } from 'node:stream'
import pull from 'pull-stream'
import { createBus, createStore } from 'pull-gossip'
import { check, journalFaults, openJournal } from 'pull-gossip/journal'
import { journalFaults as levelFaults, openLevel } from 'pull-gossip/level'
import { createNode } from 'pull-gossip/node'

const data = mkdtempSync(`${tmpdir()}/released-`)
const typesOf = (view) =>
  Object.fromEntries(Object.entries(view).map(([key, value]) => [key, value === null ? 'null' : typeof value]))
const events = []
for (const durable of ['batch', 'sync']) {
  const store = createStore({
    host: 'alpha',
    journal: await openJournal(`${data}/${durable}`, { durable, limits: { syncMs: 50 } })
  })
  for (const event of ['life', 'unwritable', 'writable']) store.on(event, () => events.push(event))
  store.counter('calls').increment(10)
  store.register('level').write({ debug: true })
  await store.settled({ disk: true })
  say('check', typesOf(await check(`${data}/${durable}`)))
  try {
    await openJournal(`${data}/${durable}`)
  } catch (error) {
    say('locked', error.code)
  }
  await store.close()
  const again = createStore({ host: 'alpha', journal: await openJournal(`${data}/${durable}`) })
  say('again', [again.counter('calls').increment(5).value, again.register('level').value, again.explain('calls')[0].cells.length])
  await again.close()
}
try {
  createStore({ host: 'beta', journal: await openJournal(`${data}/sync`) })
} catch (error) {
  say('of another host', error.code)
}

const node = createNode({ host: 'node', journal: `${data}/node` })
await node.ready()
node.store.counter('c').increment()
await node.close()
const bus = createBus({ host: 'bus', journal: await openJournal(`${data}/bus`) })
bus.emit('x', 1)
await bus.settled({ disk: true })
await bus.end()

const db = new MemoryLevel()
const levelled = createStore({ host: 'alpha', journal: await openLevel(db, { durable: 'sync', boot: 'boot', limits: {} }) })
levelled.counter('calls').increment(3)
await levelled.settled({ disk: true })
await levelled.close()
const relevelled = createStore({ host: 'alpha', journal: await openLevel(db) })
say('level', relevelled.counter('calls').increment().value)

const lines = []
const progress = []
const { changes, position } = await relevelled.exportTo(
  new Writable({
    write: (chunk, _, done) => {
      lines.push(String(chunk))
      done()
    }
  }),
  { onProgress: (...args) => progress.push(args.length) }
)
relevelled.counter('more').increment()
const more = []
await relevelled.exportTo(pull.drain((line) => more.push(String(line))), { after: position })
await relevelled.close()
await db.close()
const store = createStore({ host: 'gamma' })
const refused = []
const first = await store.importFrom([lines.join('')], {
  onProgress: () => {},
  onRefused: (...args) => refused.push(args.length)
})
const second = await store.importFrom(pull.values([lines.join(''), more.join(''), 'no line\n']), {
  onRefused: (...args) => refused.push(args.length)
})
say('exported and imported', [
  changes,
  typesOf(first),
  first.kept,
  second.kept,
  second.refused,
  refused,
  store.counter('calls').value,
  store.counter('more').value
])
try {
  await store.importFrom(['no export'])
} catch (error) {
  say('no export', error.code)
}
await store.close()
say('events', events)
say('suites', [typeof journalFaults, typeof levelFaults])
rmSync(data, { recursive: true })
