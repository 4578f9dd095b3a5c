/**
 * Tests how addresses are shown without their tokens and passwords.
 */
import test from 'tape'
import { withoutSecrets } from '../../lib/transport/address-secrets.js'

test('hides the password and each secret of the query, and keeps the rest of an address', (t) => {
  const shown = {
    'wss://ann:hunter2@example.org:8443/gossip': 'wss://ann:***@example.org:8443/gossip',
    'wss://example.org/?access_token=1&room=2&API_KEY=3': 'wss://example.org/?access_token=***&room=2&API_KEY=***',
    'ws://a/?secret=1&password=2&auth=3&signature=4?5': 'ws://a/?secret=***&password=***&auth=***&signature=***',
    'wss://example.org:8443/key=1/@ann?token=': 'wss://example.org:8443/key=1/@ann?token=',
    'tcp://[::1]:4000': 'tcp://[::1]:4000'
  }
  t.deepEqual(Object.keys(shown).map(withoutSecrets), Object.values(shown))
  t.end()
})
