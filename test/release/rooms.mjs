// Rooms, as a program of the last release uses them.
import { MemoryLevel } from 'memory-level'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { allParts, createRooms, journalsInFolder, journalsInLevel, roomLimits } from 'pull-gossip/rooms'
import { replicate } from 'pull-gossip/stream'
import { createServer } from 'pull-gossip/tcp'

const data = mkdtempSync(`${tmpdir()}/released-`)
const codeOf = (call) => Promise.resolve().then(call).then(() => 'no error', ({ code }) => code)
const typesOf = (view) => Object.fromEntries(Object.entries(view).map(([key, value]) => [key, typeof value]))
say('limits', typesOf(roomLimits))

const pub = await createRooms({
  host: 'pub',
  journal: journalsInFolder(`${data}/pub`, { durable: 'sync' }),
  options: async () => ({ limits: { bytesMax: 1_000_000 } }),
  limits: { idleMs: 50, openMax: 10, sessionsMax: 4 },
  parts: allParts
})
const allowed = new Set(['lunch'])
const changed = new Set()
pub.on('change', (name) => changed.add(name))
const server = createServer((tcp) => replicate(pub, tcp, { allow: (name) => allowed.has(name) })).listen(0, '127.0.0.1')

const ann = await createRooms({ host: 'ann', journal: journalsInLevel(new MemoryLevel()) })
const lunch = await ann.open('lunch')
lunch.counter('soup').increment(2)
say('alone', [ann.host, ann.names(), ann.has('lunch'), ann.has('Lunch'), ann.pending(), lunch.coherent])
say('refused', [await codeOf(() => ann.drop('lunch')), await codeOf(() => ann.open('')), await codeOf(() => ann.open(' a'))])

const connection = ann.connect(async () => `tcp://127.0.0.1:${server.address().port}`, { want: true, allow: false })
say('before the dial', connection.status.value)
await connection.ready({ timeoutMs: 60_000 })
say('ready', connection.status.value)
say('settled', await lunch.settled())
await until(() => changed.has('lunch'))
say('statistics', typesOf(pub.statistics()))

const forbidden = new Promise((resolve) => ann.on('forbidden', resolve))
const dinner = await ann.open('dinner')
dinner.register('main').write('fish')
await dinner.close()
const { name, reason } = await forbidden
say('forbidden', [name, reason, ann.pending().find((room) => room.name === name).reason, pub.names()])
allowed.add('dinner')
pub.review('dinner')
await until(() => changed.has('dinner') && connection.status.value.synced)
connection.close()
await until(() => pub.statistics().streams === 0 && pub.statistics().loaded === 0)

await pub.rename('dinner', 'supper')
await pub.drop('lunch')
const supper = await pub.open('supper')
say('renamed and dropped', [pub.names(), supper.register('main').value])

const bob = await createRooms({ host: 'bob', journal: `${data}/bob`, restored: true })
const ends = []
const up = pub.createStream({ want: (room) => room === 'supper', whole: true, id: 'to the archive' })
const down = bob.createStream({ allow: true, onEnd: () => ends.push('stream') })
up.sink(down.source)
down.sink(up.source)
await until(() => bob.has('supper') && up.pending().length === 0)
say('handed over', (await bob.open('supper')).register('main').value)

bob.on('close', () => ends.push('close'))
for (const rooms of [bob, ann, pub]) await rooms.close()
say('closed', [ends, await codeOf(() => bob.open('supper'))])
server.close()
rmSync(data, { recursive: true })
