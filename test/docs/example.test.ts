/**
 * Tests that each example runs with plain Node, prints the expected output, and exits by itself.
 */
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { Program } from '../support/program.js'
import { projectWithExamples } from '../support/user-project.js'

const project = projectWithExamples('chat.ts', 'memory.ts', 'muxrpc.cjs', 'peer.ts', 'pull-flood.ts', 'server.ts')
const example = (name: string): string => join(project, name)

/** Runs to the end, and gives what was written, if all went well. */
async function output(t: Test, program: Program): Promise<string> {
  t.deepEqual(await program.end, { code: 0, signal: null }, 'it ended well')
  t.equal(program.err, '', 'nothing went to stderr')
  return program.out
}

test('two in-memory stores agree on the sum, report a disconnection, and reconnect', async (t) => {
  const lines = (await output(t, new Program(t, example('memory.ts')))).trim().split('\n')
  t.equal(lines[0], 'together: { coherent: true, value: 5 } { coherent: true, value: 5 }')
  t.match(
    lines[1] ?? '',
    /^apart: \{ coherent: false, value: 6 \} \{ coherent: false, value: 5 \} \[ \{ host: 'β', why: 'disconnected'/
  )
  t.equal(lines[2], 'again: { coherent: true, value: 6 } { coherent: true, value: 6 }')
})

test('the peer starts its own server when none is specified, and both exit', async (t) => {
  const out = await output(t, new Program(t, example('peer.ts')))
  t.match(out, /^before: \{ coherent: false, value: 1 \}$/m)
  t.match(out, /^2 visits, says peer \d+$/m)
  t.match(out, /^after: \{ coherent: true, value: 2 \} known to server$/m)
  t.match(out, /^closed after 2 visits$/m)
})

test('the peer records its visit at the specified server', async (t) => {
  const server = new Program(t, example('server.ts'))
  const [, port = ''] = await server.says(/^listening on port (\d+)$/m)
  const peer = new Program(t, example('peer.ts'), port)
  t.match(await output(t, peer), /^after: \{ coherent: true, value: 2 \} known to server$/m)
  t.match(await output(t, server), /^peer \d+ left\nclosed after 2 visits$/m)
})

test('the pipeline of pull-flood users works with the stream of a flood', async (t) => {
  const text = await output(t, new Program(t, example('pull-flood.ts')))
  t.deepEqual(text.trimEnd().split('\n').sort(), ["alpha received { from: 'beta' }", "beta received { from: 'alpha' }", 'closed'])
})

test('three terminals chat when two of them dial the third, and one leaves', async (t) => {
  const first = new Program(t, example('chat.ts'), 'ann')
  const [, port = ''] = await first.says(/^\* ann listens on port (\d+)$/m)
  const others = ['bob', 'cy'].map((name) => new Program(t, example('chat.ts'), name, port)) as [Program, Program]
  await Promise.all([first.says(/somebody came[^]*somebody came/), ...others.map((program) => program.says(/somebody came/))])
  others[0].write('hello, all\n\n')
  await Promise.all([first.says(/^bob: hello, all$/m), others[1].says(/^bob: hello, all$/m), others[0].says(/^\* 1 are there$/m)])
  others[1].write(null)
  t.deepEqual(await others[1].end, { code: 0, signal: null }, 'who leaves ends by itself')
  await first.says(/^\* somebody left$/m)
  t.notOk(others[0].out.includes('bob:'), 'nobody hears itself')
})

test('a store syncs between two CommonJS processes through a muxrpc method, and a hang-up is a normal disconnect', async (t) => {
  const server = new Program(t, example('muxrpc.cjs'))
  const [, port = ''] = await server.says(/^port (\d+)$/m)
  const client = await output(t, new Program(t, example('muxrpc.cjs'), port))
  t.match(client, /^connected to server\nconfirmed by server\n/)
  t.match(await output(t, server), /^port \d+\nclient is gone: its connection ended\ncalls: 10$/m)
})
