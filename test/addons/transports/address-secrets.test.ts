/**
 * Tests how addresses are shown without their tokens and passwords.
 */
import { createServer } from 'node:http'
import { inspect } from 'node:util'
import test from 'tape'
import { createNode as createPageNode } from '../../../addons/entries/browser.js'
import { createClient } from '../../../addons/entries/client.js'
import { startPub } from '../../../addons/entries/club-server.js'
import { createNode, ws } from '../../../addons/entries/node.js'
import { scratchFolder } from '../../support/scratch.js'

test('refuses to advertise a user or a query, whatever the name of its parameter', async (t) => {
  for (const advertise of ['wss://a/?invitation=hunter2', 'wss://a?hunter2', 'wss://hunter2@a', 'wss://ann:hunter2@a']) {
    t.throws(() => createNode({ host: 'alpha', advertise }), /^(?!.*hunter2).*advertise takes no/, advertise)
  }
  await createNode({ host: 'alpha', advertise: ['wss://a/@ann/key=1', 'unix:///run/app@1.sock'] }).close()
})

test('leaves the user and the query out of the address at which it listens on a given server', async (t) => {
  const listener = await ws({ server: createServer() }).listen('ws://ann:hunter2@localhost/gossip?invitation=hunter2', () => {})
  listener.close()
  t.equal(listener.uri, 'ws://localhost/gossip')
})

test('hides secrets when it refuses an address, and shows where they were', (t) => {
  const shown = {
    'wws://ann:hunter2@localhost/gossip?token=1': 'wws://***@localhost/gossip?***',
    'tcp://ann:hun/t@er2@localhost:4000': 'tcp://***@localhost:4000',
    'ann:hunter2@localhost': '***@localhost',
    'wss://localhost/#token': 'wss://localhost/#***',
    'wws://localhost/?user=ann@example.org&token=1': 'wws://******',
    'unix://ann:hunter2@localhost': 'unix://***@localhost',
    'udp://[::1]:4000': 'udp://[::1]:4000'
  }
  for (const [connect, text] of Object.entries(shown))
    t.throws(() => createNode({ host: 'alpha', connect }), (error: Error) => error.message.includes(`"${text}"`), text)
  t.end()
})

test('hides secrets when any other call refuses an address', async (t) => {
  const rest = '://ann:hunter2@127.0.0.1:0/gossip?t=hunter2'
  const calls = [
    async () => createPageNode({ host: 'alpha', connect: `wws${rest}` }),
    async () => createClient({ connect: 'ws://127.0.0.1:0/#hunter2' }),
    async () => createClient({ connect: 'ann:hunter2@127.0.0.1:0' }),
    async () => createClient(`ws${rest}` as never),
    async () => createNode(`ws${rest}` as never),
    async () => ws().listen(`wss${rest}`, () => {}),
    async () => startPub({ net: 'market', port: 0, folder: scratchFolder(), origin: `https${rest}` })
  ]
  for (const call of calls) {
    const text = await call().then(() => 'accepted', (error: unknown) => inspect(error))
    t.match(text, /ERR_OPTION.*127\.0\.0\.1/)
    t.doesNotMatch(text, /hunter2/)
  }
})
