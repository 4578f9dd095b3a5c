/**
 * Runs two linked stores in a zone of zone.js, as Angular does. Prints whether the zone has pending timers, and in which zone a timer's callback runs.
 */
import 'zone.js'
import { createStore, link } from 'pull-gossip'

let hasTimers = false
const zone = Zone.current.fork({
  name: 'app',
  onHasTask: (_delegate, _current, _target, { macroTask }) => {
    hasTimers = macroTask
  }
})
const stores = zone.run(() => ['alpha', 'beta'].map((host) => createStore({ host, limits: { helloMs: 100 } })))
const [alpha] = stores
zone.run(() => {
  link(...stores)
  alpha.counter('calls').increment()
})
await alpha.settled({ peers: 1 })
// No peer sends a hello on this stream, so a timer ends it.
const name = await new Promise((resolve) => {
  zone.run(() => alpha.createStream({ onEnd: () => resolve(Zone.current.name) }))
})
for (let i = 0; i < 100; i += 1) {
  await new Promise((resolve) => setTimeout(resolve, 10))
  if (!hasTimers) break
}
console.log(JSON.stringify({ hasTimers, name, peers: alpha.peers().length }))
await Promise.all(stores.map((store) => store.close()))
