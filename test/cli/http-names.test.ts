/**
 * Tests the orders and cursors of `GET /names`, and `names --top`.
 */
import test from 'tape'
import WebSocket from 'ws'
import { createClient } from '../../addons/entries/client.js'
import { run, says } from '../support/built.js'
import { ask, post, read, served } from '../support/requests.js'

type Answer = { rows: { name: string; value: string }[]; next: string | null }

test('pages through names in each order, and prints the highest counters', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  await post(port, '/batch', { counts: Array.from({ length: 600 }, (_, i) => [`many/${i}`, i + 1]) })
  await post(port, '/batch', { counts: [['v/a', 2], ['v/b & c', 900], ['v/d', 2], ['v/e', 1]] })
  await post(port, '/registers/v%2Fr', { value: 1_000 })
  await says(t, ['counter', 'incr', '_server/calls', '5000'])
  const walk = async (query: string): Promise<string> => {
    const names: string[] = []
    for (let cursor: string | null = ''; cursor !== null;) {
      const { rows, next }: Answer = await read<Answer>(port, `/names?${query}&limit=2&cursor=${cursor}`)
      names.push(...rows.map(({ name }) => name))
      cursor = next
    }
    return names.join()
  }
  t.equal(await walk('prefix=v/'), 'v/a,v/b & c,v/d,v/e,v/r')
  t.equal(await walk('prefix=v/&descending=1&kind=counter'), 'v/e,v/d,v/b & c,v/a')
  t.equal(await walk('prefix=v/&order=value'), 'v/e,v/a,v/d,v/b & c')
  t.equal(await walk('search=V/&order=value&descending'), 'v/b & c,v/a,v/d,v/e')
  const best = await read<Answer>(port, '/names?order=value&descending=1&limit=1')
  t.deepEqual(best.rows, [{ kind: 'counter', name: 'v/b & c', value: '900' }], 'names of servers are not shown')
  const wrong = [
    'order=size',
    'cursor=v/a',
    `cursor=${best.next}`,
    'order=value&kind=set',
    'order=value&offset=1',
    'descending=up'
  ]
  for (const query of wrong) t.equal((await ask(port, `/names?${query}`)).status, 400, query)

  const top = async (...args: string[]): Promise<string[]> => (await says(t, ['names', '--csv', ...args])).split('\n').slice(1)
  t.deepEqual(await top('--top', '2', '--prefix', 'v/'), ['counter,"v/b & c",900', 'counter,v/a,2'])
  t.equal((await top('many/', '--top')).length, 10)
  t.deepEqual((await top('many/', '--top', '502')).slice(-2), ['counter,many/99,100', 'counter,many/98,99'])
  t.equal((await run(['names', '--top', '0'])).code, 2)
})

test('ranks for a command when visitors use all their rankings', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write', '--limit', 'rankingsMax=1')
  await post(port, '/counters/best', { increment: 5 })
  const client = createClient({ connect: `ws://127.0.0.1:${port}/gossip`, WebSocket })
  t.teardown(() => client.close())
  client.query({ kind: 'counter', order: 'value' }).subscribe(() => {})
  await client.ready()
  t.match((await ask(port, '/names?order=value')).body, /ERR_FULL/)
  t.match(await says(t, ['names', '--top', '1']), /best/)
})
