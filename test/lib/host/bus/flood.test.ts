/**
 * Tests the flood: runs the example of pull-flood's README between processes, and checks which
 * messages are kept, dropped and delivered.
 */
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import pull from 'pull-stream'
import test, { type Test } from 'tape'
import { createFlood, link, type Flood, type FloodOptions, type Gap, type Json } from '../../../../index.js'
import { doubleline } from '../../../../lib/protocol/wire/codec.js'
import { connect, createServer } from '../../../../addons/entries/tcp.js'
import { Clock } from '../../../support/clock.js'
import { argsOf } from '../../../support/program.js'
import { thrown } from '../../../support/thrown.js'
import { slow } from '../../../support/slow.js'

const root = fileURLToPath(new URL('../../../..', import.meta.url))

/** A child process that appends the messages it is given, and prints the messages it receives. */
class Peer {
  private out = ''
  private readonly child
  private ears: (() => void)[] = []

  constructor(t: Test, ...args: string[]) {
    this.child = spawn(process.execPath, [...argsOf('test/lib/host/bus/flood-peer.ts'), ...args], {
      cwd: root,
      stdio: ['pipe', 'pipe', 'inherit']
    })
    this.child.stdout.setEncoding('utf8').on('data', (text: string) => {
      this.out += text
      for (const ear of this.ears) ear()
    })
    t.teardown(() => this.child.kill('SIGKILL'))
  }

  append(message: string): void {
    this.child.stdin.write(`${message}\n`)
  }

  stop(): void {
    this.child.kill('SIGSTOP')
  }

  kill(): void {
    this.child.kill('SIGKILL')
  }

  says(pattern: RegExp): Promise<RegExpExecArray> {
    return new Promise((resolve) => {
      const look = (): void => {
        const found = pattern.exec(this.out)
        if (found !== null) resolve(found)
      }
      this.ears.push(look)
      look()
    })
  }
}

test(
  'runs the README example of pull-flood between processes, with its published modules',
  { ...slow, timeout: 30_000 },
  async (t) => {
    const server = new Peer(t)
    const [, port = ''] = await server.says(/port (\d+)/)
    const [one, other] = [new Peer(t, port), new Peer(t, port)]
    await Promise.all([one.says(/connected/), other.says(/connected/), server.says(/connected[^]*connected/)])
    one.append('hello')
    await Promise.all([one, server, other].map((peer) => peer.says(/received hello/)))
    other.append('and back')
    await Promise.all([one, server, other].map((peer) => peer.says(/received and back/)))
    one.kill()
    await server.says(/disconnected/)
    t.pass('all three heard both')
  }
)

test('runs the same example with the API and the TCP transport of this package', { timeout: 30_000 }, async (t) => {
  const heard: Json[] = []
  let got: (() => void) | null = null
  const all = new Promise<void>((resolve) => {
    got = resolve
  })
  const alpha = createFlood({
    host: 'alpha',
    onConnect: () => alpha.append('hello'),
    onMessage: (message) => {
      if (heard.push(message) === 2) got?.()
    }
  })
  const beta = createFlood({
    host: 'beta',
    onMessage: (message) => {
      if (message === 'hello') beta.append({ hello: 'back' })
    }
  })
  const server = createServer((tcp) => pull(tcp, doubleline.parse(), alpha.createStream(), doubleline.stringify(), tcp))
  server.listen(0, '127.0.0.1', () => {
    const tcp = connect(server.address()?.port ?? 0, '127.0.0.1')
    pull(tcp, doubleline.parse(), beta.createStream('alpha'), doubleline.stringify(), tcp)
  })
  await all
  t.deepEqual(heard, ['hello', { hello: 'back' }])
  await Promise.all([alpha.close(), beta.close()])
  server.close()
})

type Told = { messages: Json[]; dropped: Json[]; gaps: Gap[]; links: string[] }

/** A flood on a virtual clock, with a record of its callbacks. */
function floodAt(clock: Clock, host: string, options: FloodOptions = {}): Told & { flood: ReturnType<typeof createFlood> } {
  const told: Told = { messages: [], dropped: [], gaps: [], links: [] }
  const flood = createFlood({
    host,
    time: clock,
    now: clock.date,
    onMessage: (message) => told.messages.push(message),
    onDrop: (message) => told.dropped.push(message),
    onGap: (gap) => told.gaps.push(gap),
    onConnect: (id) => told.links.push(`+${id}`),
    onDisconnect: (id) => told.links.push(`-${id}`),
    ...options
  })
  return { ...told, flood }
}

test('delivers missed messages when a link is back, and reports a gap for messages that no host keeps', (t) => {
  const clock = new Clock()
  const [a, b] = [floodAt(clock, 'a', { capacity: 3 }), floodAt(clock, 'b')]
  const cut = link(a.flood, b.flood)
  a.flood.append(0)
  clock.run(1_000)
  cut()
  clock.run(100)
  for (const n of [1, 2, 3, 4, 5]) a.flood.append(n)
  link(a.flood, b.flood)
  clock.run(2_000)
  t.deepEqual(b.messages, [0, 3, 4, 5])
  t.deepEqual(b.gaps.map(({ host, from, to }) => [host, from, to]), [['a', 2, 3]])
  t.deepEqual(a.dropped, [0, 1, 2], 'what is kept no longer is told as dropped, also where all had it')
  t.deepEqual([a.links, b.links], [['+b', '-b', '+b'], ['+a', '-a', '+a']])
  t.end()
})

test('shows kept messages in data by time of receipt: live, read-only and with unique keys', (t) => {
  const clock = new Clock()
  const [a, b] = [floodAt(clock, 'a', { capacity: 4 }), floodAt(clock, 'b')]
  link(a.flood, b.flood)
  const { data } = a.flood
  a.flood.append('x')
  a.flood.append('x')
  clock.run(1_000)
  b.flood.append({ of: ['b'] })
  clock.run(1_000)
  t.deepEqual(Object.values(data), ['x', 'x', { of: ['b'] }])
  const keys = Object.keys(data)
  t.deepEqual([new Set(keys).size, [...keys].sort((m, n) => Number(m) - Number(n))], [3, keys], 'keys are unique and rise')
  t.ok(keys.every((key) => Math.abs(Number(key) - clock.date()) < 3_000), 'and are times')
  t.throws(() => {
    ;(data as Record<string, Json>)['x'] = 1
  }, TypeError)
  t.throws(() => {
    delete (data as Record<string, Json>)[keys[0] ?? '']
  }, TypeError)
  t.throws(() => {
    ;(data[keys[2] ?? ''] as { of: Json[] }).of.push('mine')
  }, TypeError)
  for (const n of [1, 2, 3]) a.flood.append(n)
  t.deepEqual(Object.values(data), [{ of: ['b'] }, 1, 2, 3])
  t.end()
})

test('ignores a message while another with the same id is kept', (t) => {
  const clock = new Clock()
  const id = (message: Json): string => JSON.stringify(message)
  const [a, b, c] = ['a', 'b', 'c'].map((host) => floodAt(clock, host, { id, capacity: 3 })) as [
    ReturnType<typeof floodAt>,
    ReturnType<typeof floodAt>,
    ReturnType<typeof floodAt>
  ]
  link(a.flood, b.flood)
  link(b.flood, c.flood)
  clock.run(100)
  a.flood.append({ n: 1 })
  c.flood.append({ n: 1 })
  a.flood.append({ n: 1 })
  clock.run(1_000)
  t.deepEqual([a, b, c].map(({ messages }) => messages), [[{ n: 1 }], [{ n: 1 }], [{ n: 1 }]])
  for (const n of [2, 3, 4]) b.flood.append({ n })
  clock.run(1_000)
  a.flood.append({ n: 1 })
  clock.run(1_000)
  t.deepEqual(c.messages.at(-1), { n: 1 }, 'one that is kept no longer is new again')
  t.end()
})

test('keeps local messages but does not call onMessage for them when echo is false', (t) => {
  const clock = new Clock()
  const got: Json[] = []
  const flood = createFlood({
    host: 'a',
    time: clock,
    now: clock.date,
    echo: false,
    capacity: 1,
    id: String,
    onMessage: (message) => got.push(message),
    onDrop: (message) => got.push(['dropped', message])
  })
  const other = createFlood({ host: 'b', time: clock, now: clock.date, onMessage: (message) => got.push(['other', message]) })
  link(flood, other)
  clock.run(100)
  flood.append('one')
  flood.append('one')
  clock.run(100)
  t.deepEqual(Object.values(flood.data), ['one'])
  flood.append('two')
  clock.run(100)
  t.deepEqual(got, [['other', 'one'], ['dropped', 'one'], ['other', 'two']])
  t.end()
})

test('emits the error of a callback, and throws for bad messages, bad options and after close', (t) => {
  const clock = new Clock()
  const errors: unknown[] = []
  const a = createFlood({
    host: 'a',
    time: clock,
    now: clock.date,
    onMessage: () => {
      throw new Error('mine')
    }
  })
  a.on('error', (error) => errors.push(error))
  a.append(1)
  t.deepEqual(errors.map(String), ['Error: mine'])
  t.throws(() => a.append({ at: undefined } as never), /message\.at is undefined/)
  t.throws(() => createFlood({ capacty: 1 } as never), /no option "capacty"/)
  t.throws(() => createFlood({ capacity: 0 }), /capacity must be/)
  t.throws(() => createFlood({ onDrop: 1 } as never), /onDrop must be a function/)
  void a.close()
  t.equal(thrown(() => a.append(1)), 'ERR_CLOSED')
  t.end()
})

test('types messages by its type argument, which may be an interface, and otherwise as any JSON', (t) => {
  interface Price {
    item: string
    cents: number
  }
  const heard: number[] = []
  const prices = createFlood<Price>({ id: ({ item }) => item, onMessage: ({ cents }) => heard.push(cents) })
  prices.append({ item: 'tea', cents: 250 })
  // @ts-expect-error This is not a price.
  prices.append('tea')
  t.deepEqual(heard, [250, undefined])
  t.equal(Object.values(prices.data)[0]?.cents, 250)
  // The message type is not inferred from a listener's parameter.
  const any: Flood = createFlood({ onMessage: (message: unknown) => message, onDrop: console.log })
  any.append({ any: ['thing'] })
  t.end()
})

test('takes no message for a duplicate when the option id gives nothing that tells them apart', (t) => {
  for (const given of [undefined, null, { part: 1 }, Promise.resolve('x')]) {
    const clock = new Clock()
    const [a, b] = [floodAt(clock, 'a', { id: () => given as never }), floodAt(clock, 'b', { id: () => given as never })]
    link(a.flood, b.flood)
    clock.run(100)
    for (const message of [1, 2]) a.flood.append(message)
    clock.run(100)
    t.deepEqual(b.messages, [1, 2])
  }
  t.end()
})
