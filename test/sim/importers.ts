/**
 * Plays one random history of restarted hosts that import each other's exports before they meet.
 *
 * Each then holds unconfirmed writes of the others. In the end all must be in sync, and each count must count once.
 */
import type { Source } from '../../lib/base/pull.js'
import { Export } from '../../lib/host/store/export.js'
import { Import } from '../../lib/host/store/import.js'
import type { Frame } from '../../lib/protocol/wire/message.js'
import { Chance } from '../../addons/sim/chance.js'
import { replicaOf } from '../../addons/sim/checks/check.js'
import { VirtualClock } from '../../addons/sim/clock.js'
import { SimHost } from '../../addons/sim/host.js'
import { idleFaults } from './idle.js'

const limits = { pingMs: 500, timeoutMs: 4_000, haveMs: 20, askMs: 200, bufferMax: 2 }

class Importers {
  private readonly clock = new VirtualClock()
  private readonly chance: Chance
  private readonly hosts: SimHost[]
  private readonly steps: string[] = []
  private count = 0

  constructor(seed: number) {
    const chance = this.chance = new Chance(seed)
    const options = { limits, audit: false, journal: { writeMs: 0.1 } }
    this.hosts = ['a', 'b', 'c'].slice(0, chance.whole(2, 3)).map((name) => new SimHost(name, 0, this.clock, chance, options))
  }

  run(): string[] {
    const { chance, clock, hosts } = this
    for (const host of hosts) for (const step of ['write', 'restart'] as const) this.#play(step, host)
    for (let i = chance.whole(6, 24); i > 0; i -= 1) {
      this.#play(chance.pick(['write', 'write', 'write', 'export', 'export', 'restart'] as const), chance.pick(hosts))
    }
    hosts.slice(1).forEach((host, i) => this.connect(hosts[i] as SimHost, host))
    // The peer's changes may move while its first vector is in transit.
    clock.run(chance.span(6))
    this.#play('write', chance.pick(hosts))
    clock.run(3_000)
    const faults = hosts.flatMap(({ name, store, errors }) => [
      ...store.counter('n').value === this.count ? [] : [`${name} counts ${store.counter('n').value}, not ${this.count}`],
      ...store.coherent && store.peers().every(({ synced, lag }) => synced && lag === 0) ? [] : [`${name} is not in sync`],
      ...errors.map((error) => `${name} emitted ${String(error)}`)
    ])
    if (faults.length === 0) faults.push(...idleFaults({ clock, stores: hosts.map(({ store }) => store) }))
    return faults.length === 0 ? [] : [...faults, `after ${this.steps.join(', ')}`]
  }

  #play(step: 'write' | 'export' | 'restart', host: SimHost): void {
    this.steps.push(`${host.name} ${this[step](host)}`)
    this.clock.run(20)
  }

  private write({ store, bus }: SimHost): string {
    const type = this.chance.pick(['count', 'count', 'add', 'delete', 'clear', 'write', 'erase', 'event'] as const)
    if (type === 'count') this.count += 1
    if (type === 'count') store.counter('n').increment()
    else if (type === 'write') store.register('r').write(1)
    else if (type === 'erase') store.delete({ kind: 'register', name: 'r' })
    else if (type === 'event') bus.emit('said')
    else if (type === 'clear') store.set('set').clear()
    else store.set('set')[type]('x')
    return type
  }

  private restart(host: SimHost): string {
    host.crash()
    host.start()
    return 'restarts'
  }

  /** Another host imports an export. That of an older version has no timelines. */
  private export(host: SimHost): string {
    const to = this.chance.pick(this.hosts.filter((other) => other !== host))
    const isOlder = this.chance.odds(0.3)
    importLines(to, exportedLines(host).map((line) => (isOlder ? line.replace(/,"(starts|was)":.*/, '}') : line)))
    return `exports${isOlder ? ' without timelines' : ''} to ${to.name}`
  }

  private connect(one: SimHost, other: SimHost): void {
    const ends = [one.core.createStream(), other.core.createStream()] as const
    const carried = (source: Source<Frame>): Source<unknown> => (abort, cb) =>
      source(
        abort,
        (end, frame) => this.clock.after(this.chance.span(2), () => cb(end, end ? undefined : structuredClone(frame)))
      )
    ends[0].sink(carried(ends[1].source))
    ends[1].sink(carried(ends[0].source))
  }
}

/** Exports a host without waiting for promises. */
export function exportedLines({ store }: SimHost): string[] {
  const exported = new Export(replicaOf(store), {})
  void exported['publish']()
  const lines: string[] = []
  const take = (text: string | null): void => {
    if (text === null) return
    lines.push(...text.split('\n'))
    exported['next'](take, () => {})
  }
  exported['next'](take, () => {})
  return lines
}

/** Imports the lines of an export without waiting for promises. */
export function importLines({ store }: SimHost, lines: readonly string[]): void {
  const imported = new Import(replicaOf(store), {}, () => Promise.resolve())
  for (const line of lines) void imported['line'](line)
}

export function importersHistory(seed: number): string[] {
  return new Importers(seed).run()
}
