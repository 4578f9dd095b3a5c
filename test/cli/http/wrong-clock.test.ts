/**
 * Tests what the readers of `/events` hear when the host's clock is corrected.
 */
import test from 'tape'
import { routesOf } from '../../../cli/http/routes/all.js'
import { HttpServer } from '../../../cli/http/server.js'
import { HostStateWatch } from '../../../cli/http/state/host-state.js'
import { Clock, doneIn } from '../../support/clock.js'
import { createNode } from '../../../addons/entries/node.js'
import { events, until } from '../../support/requests.js'

test('sends a name again when a corrected clock undoes its expiry, and then its true expiry', async (t) => {
  const clock = new Clock()
  let aheadMs = 0
  const node = createNode({ host: 'alpha', time: clock, now: () => clock.date() + aheadMs })
  t.teardown(() => doneIn(clock, 60_000, node.close()))
  const server = new HttpServer({ routes: routesOf(new HostStateWatch(node)), writer: false, guard: null })
  t.teardown(() => server.close())
  const { text } = events(t, await server.listen('127.0.0.1', 0), '/events?names=calls')
  const heard = (): string[] =>
    [...text().matchAll(/event: (change|expire)\ndata: (.*)/g)].map(([, event, data = '']) => {
      const { name, value = 'nothing' } = JSON.parse(data) as { name: string; value?: string }
      return `${event} ${name}: ${value}`
    })
  await until(() => text().includes('event: host'))

  for (const name of ['other', 'calls']) node.store.counter(name).increment(5, { expire: clock.date() + 600_000 })
  await until(() => heard().length === 1)
  aheadMs = 600_000
  clock.run(61_000)
  await until(() => heard().length === 2)
  aheadMs = 0
  clock.run(61_000)
  await until(() => heard().length === 3)
  clock.run(500_000)
  await until(() => heard().length === 4)
  t.deepEqual(heard(), ['change calls: 5', 'expire calls: nothing', 'change calls: 5', 'expire calls: nothing'])
})
