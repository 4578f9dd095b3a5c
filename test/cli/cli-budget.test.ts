/**
 * Tests the budget commands: spending, rights held by other hosts, and recovery after a crash.
 */
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { hosted, holds, listening, run, says } from '../support/built.js'
import { scratchFolder } from '../support/scratch.js'

/** The host alpha, which could spend 10 of each budget and was killed. Gives where beta listens, which knows of them. */
async function crashed(t: Test, names = ['ann']): Promise<string> {
  const { uri } = await listening(t, 'beta')
  const alpha = await hosted(t, 'alpha', '--connect', uri)
  for (const name of names) {
    await says(t, ['budget', 'grant', name, '10', '--host', 'alpha'])
    await holds(t, 'beta', `/budgets/${encodeURIComponent(name)}`, { available: 0, left: 10 })
  }
  alpha.signal('SIGKILL')
  await alpha.end
  return uri
}

test('explains a refused spend when other hosts hold the rights, but not when the budget is empty', async (t) => {
  await crashed(t)
  const spend = async (...args: string[]): Promise<unknown[]> => {
    const { code, out, err } = await run(['budget', 'spend', 'ann', ...args, '--host', 'beta'])
    return [code, out, err]
  }
  const frozen =
    'if a host has crashed or lost power, its share may be frozen: `pull-gossip budget reclaim NAME` at that host takes it back\n'
  t.deepEqual(await spend('4'), [1, 'no\n', `other hosts hold the rest: --wait 2s waits for it\n${frozen}`])
  t.deepEqual(await spend('4', '--wait', '10ms'), [
    1,
    'no\n',
    `other hosts hold the rest, and did not hand it over in time\n${frozen}`
  ])
  t.deepEqual(await spend('11'), [1, 'no\n', ''])
  for (const wrong of ['1O', '0', '-4'])
    t.equal((await run(['budget', 'spend', '--host', 'beta', '--', 'ann', wrong])).code, 2, `${wrong} is no "no"`)
})

test('applies a write once when it is repeated with --once', async (t) => {
  await hosted(t, 'alpha')
  const commands = [
    ['budget', 'grant', 'ann', '10'],
    ['budget', 'spend', 'ann', '4'],
    ['counter', 'incr', 'calls', '3'],
    ['counter', 'decr', 'calls']
  ]
  const answers = ['10', 'yes', '3', '2']
  for (const [i, command] of commands.entries()) {
    const again = async (): Promise<unknown[]> => {
      const { code, out, err } = await run([...command, '--once', `writes/${i}`, '--host', 'alpha'])
      return [code, out.trim(), err]
    }
    t.deepEqual(await again(), [0, answers[i], ''])
    t.deepEqual(await again(), [0, answers[i], 'this was written before, and was not written again\n'])
  }
})

test('reclaims the rights of a host that crashed without a journal', async (t) => {
  const uri = await crashed(t)
  await hosted(t, 'alpha', '--connect', uri)
  await holds(t, 'alpha', '/budgets/ann', { available: 0, left: 10 })
  t.equal(await says(t, ['budget', 'reclaim', 'ann', '--host', 'alpha']), '10')
  t.equal(await says(t, ['budget', 'spend', 'ann', '10', '--host', 'alpha']), 'yes')
})

test('reclaims all budgets when none is named', async (t) => {
  const names = ['ann', 'bob', 'c/d']
  const uri = await crashed(t, names)
  await hosted(t, 'alpha', '--connect', uri)
  await holds(t, 'alpha', '/budgets/c%2Fd', { available: 0, left: 10 })
  t.equal(await says(t, ['budget', 'reclaim', '--host', 'alpha']), '30')
  t.equal(await says(t, ['budget', 'reclaim', '--json', '--host', 'alpha']), '{"reclaimed":0,"coherent":true}')
  for (const name of names) t.equal(await says(t, ['budget', 'spend', name, '10', '--host', 'alpha']), 'yes')
})

test('hands over its rights when a host with --leave and a journal stops', async (t) => {
  const { uri } = await listening(t, 'beta')
  const data = join(scratchFolder(), 'data')
  const alpha = await hosted(t, 'alpha', '--connect', uri, '--journal', data, '--leave')
  await says(t, ['budget', 'grant', 'ann', '10', '--host', 'alpha'])
  await holds(t, 'beta', '/budgets/ann', { available: 0, left: 10 })
  alpha.signal('SIGTERM')
  await alpha.end
  t.equal(await says(t, ['budget', 'spend', 'ann', '4', '--host', 'beta']), 'yes')
  await hosted(t, 'alpha', '--connect', uri, '--journal', data)
  t.equal(await says(t, ['budget', 'spend', 'ann', '6', '--wait', '5s', '--host', 'alpha']), 'yes')
})

test('spends without a warning when --wait is longer than a timer can be', async (t) => {
  const { uri } = await listening(t, 'beta')
  await hosted(t, 'alpha', '--connect', uri)
  await says(t, ['budget', 'grant', 'ann', '10', '--host', 'alpha'])
  await holds(t, 'beta', '/budgets/ann', { available: 0, left: 10 })
  const { code, out, err } = await run(['budget', 'spend', 'ann', '4', '--wait', '30d', '--host', 'beta'])
  t.deepEqual([code, out, err], [0, 'yes\n', ''])
})

test('lists granted, spent and left amounts of all budgets at every host', async (t) => {
  const { uri } = await listening(t, 'beta')
  await hosted(t, 'alpha', '--connect', uri)
  for (const [name, n] of [['credit/ann, Ltd', '9007199254740991'], ['credit/bob', '1500'], ['test/cy', '1']] as const)
    await says(t, ['budget', 'grant', name, n, '--host', 'alpha'])
  await says(t, ['counter', 'incr', 'credit/calls', '--host', 'alpha'])
  await holds(t, 'beta', '/budgets/test%2Fcy', { available: 0, left: 1 })
  await says(t, ['budget', 'spend', 'credit/bob', '400', '--wait', '5s', '--host', 'beta'])
  await says(t, ['budget', 'spend', 'credit/ann, Ltd', '1', '--host', 'alpha'])
  await holds(t, 'alpha', '/budgets/credit%2Fbob', (value: { left: number }) => value.left === 1_100)
  await holds(
    t,
    'beta',
    '/budgets/credit%2Fann%2C%20Ltd',
    (value: { left: number }) => value.left === Number.MAX_SAFE_INTEGER - 1
  )
  for (const host of ['alpha', 'beta']) {
    t.equal(
      await says(t, ['budget', 'ls', '--prefix', 'credit/', '--csv', '--host', host]),
      'name,granted,spent,left\n"credit/ann, Ltd",9007199254740991,1,9007199254740990\ncredit/bob,1500,400,1100'
    )
  }
  t.equal(
    await says(t, ['budget', 'ls', 'BOB', '--json', '--host', 'beta']),
    '{"name":"credit/bob","granted":1500,"spent":400,"left":1100}'
  )
  t.equal(await says(t, ['budget', 'ls', 'c', '--prefix', 'test', '--host', 'beta']), 'test/cy  1 left of 1, 0 spent')
})

test('counts in a window of any whole number of seconds, and lists it with its span', async (t) => {
  const host = await hosted(t, 'seconds')
  t.match(host.out, /^.*"seconds"\n.*socket/, 'the first line names the host')
  const add = (span: string): ReturnType<typeof run> => run(['window', 'add', 'calls', '3', '--span', span, '--host', 'seconds'])
  t.deepEqual([(await add('10s')).out, (await add('100s')).out], ['3\n', '3\n'])
  t.match((await run(['names', '--host', 'seconds'])).out, / in 10s, 3 in 100s/)
  const { code, err } = await add('500ms')
  t.deepEqual([code, /--span.*seconds/.test(err)], [1, true], err)
})

test('adds nothing to a window and exits with 1 when --max would be exceeded', async (t) => {
  await hosted(t, 'door')
  const login = (n: string): ReturnType<typeof run> => run(['window', 'add', 'logins/ann', n, '--max', '5', '--host', 'door'])
  t.deepEqual(
    [await login('3'), await login('3'), await login('2'), await login('1')].map(({ code, out, err }) => [code, out, err]),
    [
      [0, '3\n', ''],
      [1, '3\n', ''],
      [0, '5\n', ''],
      [1, '5\n', '']
    ]
  )
  t.equal((await run(['window', 'add', 'logins/ann', '--max', '-1', '--host', 'door'])).code, 2)
})
