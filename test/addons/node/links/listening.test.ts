/**
 * Tests that a closed node frees its address.
 */
import { setImmediate } from 'node:timers/promises'
import test from 'tape'
import { memory } from '../../../../addons/entries/node.js'
import { memberOf } from '../../../support/nodes.js'
import { codeOf } from '../../../support/stores.js'

for (const when of ['listens', 'is still opening its listener']) {
  test(`frees the address when a node closes that ${when}`, async (t) => {
    const network = memory()
    const first = memberOf(t, network, 'a')
    if (when === 'listens') await first.ready()
    await first.close()
    await setImmediate()
    const second = memberOf(t, network, 'a').on('error', () => {})
    t.equal(await second.ready().then(() => 'listens', codeOf), 'listens')
  })
}
