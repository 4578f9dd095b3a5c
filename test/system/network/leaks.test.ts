/**
 * Tests that connecting and disconnecting leaks neither handles nor memory.
 *
 * It makes 10,000 connections in memory and 1,000 over TCP; VISITS sets another number. The process
 * must exit by itself after all nodes close, even if one has a dead peer.
 */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import test from 'tape'
import { argsOf } from '../../support/program.js'

type Figures = { grown: number; before: Record<string, number>; after: Record<string, number> }

const run = promisify(execFile)

const [ofMemory, ofTcp] = [['memory', process.env.VISITS ?? '10000'], ['tcp', process.env.VISITS ?? '1000']].map(async (args) => {
  const { stdout } = await run(process.execPath, ['--expose-gc', ...argsOf('test/system/network/leaks.ts'), ...args], {
    timeout: 200_000
  })
  return JSON.parse(stdout) as Figures
}) as [Promise<Figures>, Promise<Figures>]

for (const [scheme, figures] of [['memory', ofMemory], ['tcp', ofTcp]] as const) {
  test(`leaks no handles or heap, and exits, after many connections over ${scheme}`, async (t) => {
    const { grown, before, after } = await figures
    t.deepEqual(after, before)
    t.ok(grown < 1_000_000, `the heap grew by ${grown} bytes in all`)
  })
}
