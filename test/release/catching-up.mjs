// Catching up, short windows and stored fields, as a program of the last release uses them.
import { createStore, link } from 'pull-gossip'
import { slidingWindow } from 'pull-gossip/kinds'
import { asStored, records } from 'pull-gossip/records'
import { z } from 'zod'

const codeOf = (call) => Promise.resolve().then(call).then(() => 'no error', ({ code }) => code)

let aheadMs = 0
const options = { kinds: [slidingWindow], now: () => Date.now() + aheadMs }
const server = createStore({ host: 'server', ...options })
const client = createStore({ host: 'client', ...options })
server.counter('calls').increment(100)
client.expect('server')
say('not ready without the server', await codeOf(() => client.ready({ timeoutMs: 10 })))
say('a misspelt option', await codeOf(() => client.ready({ timeout: 10 })))
const waiting = client.ready()
link(client, server)
await waiting
say('caught up', client.counter('calls').value)

const [here, there] = [client, server].map((store) => store.use(slidingWindow, 'tries', { spanMs: 100_000 }))
here.add(3)
await client.settled()
const before = there.value
aheadMs = 102_000
say('a window of any whole seconds', [before, there.value])

const Post = asStored(z.object({ parent: z.string().trim() }), ['parent'])
const posts = records(server, 'post/', Post)
for (const parent of ['a', 'b', 'a']) posts.insert({ parent })
const thread = posts.where('parent', 'a')
await thread.ready()
say('a view of a stored field', thread.value.map(({ parent }) => parent))
say('a stored field that the schema changes', await codeOf(() => posts.insert({ parent: ' a ' })))

await server.settled()
await Promise.all([client, server].map((store) => store.close()))
