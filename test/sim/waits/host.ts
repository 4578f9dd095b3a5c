/**
 * One process whose program pipes its own streams: a real store or flood, and what was done with it.
 */
import { createFlood, createStore, type Store } from '../../../index.js'
import type { Shelf } from '../../../addons/sim/journal.js'
import { hour, type World } from '../../addons/rooms/world.js'
import { Process } from '../../addons/rooms/world/process.js'
import { Expected } from './expected.js'
import type { End } from './line.js'
import { isSigned, Mode } from './modes.js'
import type { Machine, Script, Start } from './script.js'
import { dataOf, Writer, type Data, type Shared, type Write } from './writes.js'

/** A flood has no `expect` and no `forget`. */
type Calls = Pick<Store, 'createStream' | 'ready' | 'settled' | 'close'> & Partial<Pick<Store, 'expect' | 'forget'>>

export type HostOptions = Omit<Start, 'expect'> & {
  machine: Machine
  name: string
  sort: Script['sort']
  expect: string[]
  shelf: Shelf | null
}

export class Host extends Writer {
  readonly process: Process
  readonly expected: Expected
  /** All its streams so far, oldest first. */
  readonly ends: End[] = []
  /** The hosts that the event `undelivered` has named. */
  readonly undelivered: string[] = []
  readonly calls: Calls
  readonly mode: Mode
  protected readonly data: Data
  hasCalledReady = false
  #isClosed = false

  constructor({ clock, chance }: World, history: Shared, readonly options: HostOptions) {
    const { name, sort, expect, shelf, aheadMs = 0, hearsUndelivered = false } = options
    super(name, () => Math.floor(clock.date()) + aheadMs, history)
    this.process = new Process(clock)
    this.expected = new Expected(this.ends, expect)
    this.mode = new Mode(sort, options.machine, name)
    const shared = { expect, time: this.process, now: this.now, random: () => chance.next() }
    const onUndelivered = (hosts: string[]): void => void this.undelivered.push(...hosts)
    if (sort === 'floods') {
      const heard = new Set<string>()
      const flood = this.calls = createFlood<string>({
        ...shared,
        host: name,
        replay: true,
        timeout: hour,
        onMessage: (text) => heard.add(text)
      })
      if (hearsUndelivered) flood.on('undelivered', onUndelivered)
      this.data = { write: (write) => void flood.append(textOf(write)), has: (write) => heard.has(textOf(write)) }
    } else {
      const own = { ...this.mode.options, ...!isSigned(sort) && { host: name }, journal: shelf?.open(this.process) }
      const store = this.calls = createStore({ ...shared, ...own }).on('clock', () => {})
      if (hearsUndelivered) store.on('undelivered', onUndelivered)
      this.data = dataOf(store)
    }
  }

  /** Whether it was closed or killed. */
  get isClosed(): boolean {
    return this.#isClosed
  }

  get openEnds(): End[] {
    return this.ends.filter(({ isOpen }) => isOpen)
  }

  /** Whether every stream to a peer has carried this host's writes. Otherwise the peer need not confirm them. */
  deliversTo(name: string): boolean {
    return this.ends.every(({ far, delivers }) => delivers || far?.name !== name)
  }

  /** A closing flood still acknowledges messages, but no longer shows them to its program. */
  override lacking(writes: readonly Write[]): Write | undefined {
    return this.options.sort === 'floods' && this.#isClosed ? undefined : super.lacking(writes)
  }

  close(leave: boolean): Promise<void> {
    this.#isClosed = true
    return this.calls.close({ leave })
  }

  /** Ends the process. Only its journal survives, but the model can still read what it held. */
  kill(): void {
    this.#isClosed = true
    this.process.kill()
    this.options.shelf?.crash()
  }
}

function textOf({ name, count }: Write): string {
  return `${name} ${count}`
}
