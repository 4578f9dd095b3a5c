/**
 * Runs stores as the hosts of a mesh. The benchmark passes the built package, and tests its source.
 */
import type * as Main from '../../index.js'
import type * as Codec from '../../lib/protocol/wire/codec.js'
import type { CreateHost } from './systems.js'

export function hostsOf(createStore: typeof Main.createStore, doubleline: typeof Codec.doubleline): CreateHost {
  return ({ host, clock, chance, onChange }) => {
    const store = createStore({ host, time: clock, now: () => Math.floor(clock.date()), random: () => chance.next() })
    store.on('change', ({ name }, from) => {
      if (from !== null) onChange(name)
    })
    return Promise.resolve({
      write: (name, value) => void store.register(name).write(value),
      confirm: () => void store.settled(),
      connect() {
        // Sessions with a frozen host time out, which needs no warning.
        const stream = store.createStream({ onEnd() {} })
        return { source: doubleline.stringify()(stream.source), sink: (read) => stream.sink(doubleline.parse()(read)) }
      }
    })
  }
}
