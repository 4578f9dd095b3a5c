/**
 * Starts the built program once, so that the quick tests notice a broken build.
 */
import test from 'tape'
import { hosted, says } from '../support/built.js'

test('runs a host and counts at it when the program is built', async (t) => {
  await hosted(t, 'alpha')
  t.equal(await says(t, ['counter', 'incr', 'calls', '5', '--host', 'alpha']), '5')
})
