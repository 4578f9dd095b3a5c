/**
 * Writes so many names that a host in Node would measure its heap. Prints their number.
 */
import { createStore } from 'pull-gossip'

const store = createStore({ host: 'alpha' })
for (let i = 0; i < 2_000; i += 1) store.counter(`calls/${i}`).increment()
console.log(store.names().length)
await store.close()
