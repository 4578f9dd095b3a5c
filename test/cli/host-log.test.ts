/**
 * Tests the lines in the log of a host.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { HostClient } from '../../cli/common/host-client.js'
import { scratchFolder } from '../support/scratch.js'
import { HostLog } from '../../cli/host/log.js'
import { Terminal } from '../../cli/common/terminal.js'
import { createNode, type NodeOptions } from '../../addons/entries/node.js'
import { hosted, run } from '../support/built.js'
import { Clock, doneIn } from '../support/clock.js'

/** Creates a node in virtual time, and an output that collects its log. */
function loggedNode(t: Test, options: Partial<NodeOptions> = {}) {
  const clock = new Clock()
  const node = createNode({ host: 'alpha', time: clock, ...options })
  t.teardown(() => doneIn(clock, 60_000, node.close()))
  const out = {
    text: '',
    write: (more: string) => {
      out.text += more
      return true
    },
    isTTY: false,
    columns: 80
  }
  return { node, clock, out }
}

test('logs an impostor but no links when the log is quiet', (t) => {
  const { node, out } = loggedNode(t)
  const log = new HostLog(node, new Terminal(false, out), true)
  const core = node.core as unknown as { notify(event: string, data: unknown): void }
  core.notify('connect', { host: 'beta' })
  core.notify('impostor', { author: 'alpha~1', seq: 1, peer: { host: 'beta' } })
  log.end()
  t.match(out.text, /^.*alpha~1.*\n$/)
  t.end()
})

test('logs when the journal cannot be compacted', async (t) => {
  const data = join(scratchFolder(), 'data')
  const host = await hosted(t, 'bloated', '--journal', data, '--limit', 'journalBytesMin=5000')
  await run(['counter', 'incr', 'n', '--host', 'bloated'])
  // This stands where the new file is to be.
  mkdirSync(join(data, 'journal.new', 'x'), { recursive: true })
  const [, socket = ''] = await host.says(/its socket is (\S+)/)
  const client = await HostClient.find({ socket })
  for (let i = 0; i < 60; i += 1) await client.post('/counters/n', { increment: 1 })
  t.match((await host.says(/the journal in .* cannot be compacted, and grows: .*/))[0], /journal\.new/)
  host.signal('SIGTERM')
  await host.end
  t.equal(host.err, '', 'and nowhere else')
})

test('logs that the journal keeps unacknowledged writes when a host stops, and exits with 1 without a journal', async (t) => {
  const stopped = async (...flags: string[]) => {
    const host = await hosted(t, 'last', '--expect', 'away', ...flags)
    await run(['counter', 'incr', 'n', '--host', 'last'])
    host.signal('SIGTERM')
    return { ...await host.end, out: host.out, err: host.err }
  }
  const [kept, lost] = [await stopped('--journal', join(scratchFolder(), 'data')), await stopped()]
  t.deepEqual([kept.code, lost.code], [0, 1])
  t.match(kept.out, /away has not confirmed all that was written here\. The journal has it/)
  t.match(lost.err, /may be lost.*--journal/)
})

test('sums up lost events in the log, with the hosts that emitted them', (t) => {
  const { node, clock, out } = loggedNode(t, { limits: { bufferMax: 10 } })
  const log = new HostLog(node, new Terminal(false, out), true)
  log.noteLosses(node.bus.stream)
  const [links, stream] = [node, node.bus.stream] as unknown as { emit(event: string, ...told: unknown[]): void }[]
  const emit = (): void => {
    for (let i = 0; i < 30; i += 1) node.bus.emit('order', i)
    clock.run(400)
  }
  emit()
  t.equal(out.text, '', 'nobody was there to hear them')
  links?.emit('connect', 'beta', null)
  for (const [host, from] of [['beta', 1], ['gamma', 5]]) stream?.emit('gap', { host, author: `${host}~1`, from, to: 1_000 })
  emit()
  stream?.emit('gap', { host: 'beta', author: 'beta~1', from: 1_001, to: 1_001 })
  log.end()
  t.deepEqual(out.text.match(/[\d,]+ events? of \w+/g), ['1,996 events of beta', '30 events of alpha', '1 event of beta'])
  t.end()
})
