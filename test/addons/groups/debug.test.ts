/**
 * Tests the option `debug` of groups, and of the rooms under them.
 */
import { format } from 'node:util'
import test from 'tape'
import { play } from './world/world.js'

test('logs rooms, moves and takeovers, and nothing secret, when debug is given', async (t) => {
  const lines: string[] = []
  const debug = (...args: unknown[]): void => void lines.push(format(...args))
  await play(async (world) => {
    await world.startPub({ debug })
    const profile = await world.person('ann', { debug })
    const first = await profile.tab()
    const id = await first.groups.create()
    await first.add(id, 'oat milk')
    await first.groups.move(id)
    await (await profile.tab()).groups.ready(id)
    const log = lines.join('\n')
    for (const step of [
      /pub < .*"want"/,
      /> .*"shut"/,
      /"ask"/,
      /pub .*"move","group1-.*"done"/,
      /loads/,
      /"move /,
      /frees/,
      /takes/
    ])
      t.ok(step.test(log), `${step}`)
    for (const text of ['secret1-', 'ticket1-', 'oat milk']) t.notOk(log.includes(text), text)
    t.notOk(log.includes(String(profile.options.token)), 'the token')
  })
})
