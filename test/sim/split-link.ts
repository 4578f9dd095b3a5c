/**
 * Links two stores so that each message of a frame travels alone. A cut can then fall between any two.
 */
import type { Source, SourceCallback, Store } from '../../index.js'
import type { Changes } from '../../lib/protocol/wire/message.js'
import type { Chance } from '../../addons/sim/chance.js'
import type { VirtualClock } from '../../addons/sim/clock.js'

export type SplitOptions = {
  /** Whether a frame must not be split. */
  staysWhole: (messages: Partial<Changes>[]) => boolean
  onDelivered: (to: Store) => void
  onCut: () => void
}

/** Returns a function that cuts the link. */
export function connectSplitting(clock: VirtualClock, chance: Chance, stores: [Store, Store], options: SplitOptions): () => void {
  const ends = stores.map((store) => store.createStream({}))
  let isCut = false
  const cut = (): void => {
    if (isCut) return
    isCut = true
    options.onCut()
    for (const { source } of ends) source(true, () => {})
    for (const deliver of delivers) deliver()
  }
  const carry = (source: Source<unknown>, sink: (source: Source<unknown>) => void, to: Store): () => void => {
    const arrived: unknown[] = []
    let waiting: SourceCallback<unknown> | null = null
    let lastAt = 0
    const deliver = (): void => {
      const read = waiting
      if (read === null || (arrived.length === 0 && !isCut)) return
      waiting = null
      if (isCut) return read(new Error('cut'))
      read(null, arrived.shift())
      options.onDelivered(to)
    }
    const send = (): void => source(null, (end, frame) => {
      if (end) return void clock.after(200, cut)
      const copy = JSON.parse(JSON.stringify(frame)) as Partial<Changes> | Partial<Changes>[]
      const messages = Array.isArray(copy) ? copy : [copy]
      for (const piece of options.staysWhole(messages) ? [messages] : messages) {
        lastAt = Math.max(lastAt, clock.now()) + chance.whole(0, 11)
        clock.after(lastAt - clock.now(), () => {
          arrived.push(piece)
          deliver()
        })
      }
      clock.soon(send)
    })
    sink((abort, read) => {
      if (abort) return read(abort)
      waiting = read
      clock.soon(deliver)
    })
    clock.soon(send)
    return deliver
  }
  const delivers = ends.map(({ source }, i) => carry(source, ends[1 - i]!.sink, stores[1 - i]!))
  return cut
}
