/**
 * Awaits `ready()` of today's store, whose peer is of the released version.
 */
import test from 'tape'
import { createStore } from '../../index.js'
import { forEachRelease } from '../support/released.js'
import { join } from '../support/stores.js'

forEachRelease('ready', (project, version) => {
  test(`holds all that a peer of ${version} held when it is ready, while that peer writes on`, async (t) => {
    const old = await project.load<typeof import('../../index.js')>('.')
    for (const count of [0, 5_000]) {
      const [server, client] = [old.createStore({ host: 'server' }), createStore({ host: 'client' })]
      for (let i = 0; i < count; i += 1) server.counter(`calls/${i}`).increment()
      join(client.createStream(), server.createStream())
      const writer = count > 0 ? setInterval(() => server.counter('later').increment(), 1) : undefined
      await client.ready()
      clearInterval(writer)
      t.equal(client.names('calls/').length, count)
      await server.settled()
      await Promise.all([client.close(), server.close()])
    }
  })
})
