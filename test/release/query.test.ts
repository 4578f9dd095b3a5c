/**
 * Lists and queries between today's clients and servers, and those of the released version.
 */
import test from 'tape'
import WebSocket from 'ws'
import * as clients from '../../addons/entries/client.js'
import * as nodes from '../../addons/entries/node.js'
import { forEachRelease } from '../support/released.js'

forEachRelease('queries of clients', (project, version) => {
  for (const old of ['client', 'server']) {
    test(`keeps lists and queries working when the ${old} runs ${version}`, async (t) => {
      const { createNode } = old === 'server' ? await project.load<typeof nodes>('./node') : nodes
      const { createClient } = old === 'client' ? await project.load<typeof clients>('./client') : clients
      const node = createNode({ host: 'site', listen: 'ws://127.0.0.1:0/gossip' })
      await node.ready()
      const client = createClient({ connect: [node.info()].flat()[0] as string, WebSocket })
      t.teardown(() => Promise.all([client.close(), node.close()]))
      for (const name of ['a', 'b', 'c']) node.store.register(`chat/${name}`).write(name)
      const [cut, whole] = [client.list('chat/', { last: 2 }), client.list('chat/')]
      for (const list of [cut, whole]) list.subscribe(() => {})
      await client.ready()
      t.deepEqual([cut.value, whole.value.length], [[['chat/b', 'b'], ['chat/c', 'c']], 3])
      t.deepEqual([cut.more, whole.more], [true, false])
      const query = client.query({ kind: 'register' })
      query.subscribe(() => {})
      await query.ready()
      t.deepEqual([query.value.rows.length, client.coherent], [3, true])
    })
  }
})
