/**
 * Scripts a network scenario as a list of steps (a story), so that the test documents itself.
 *
 *     const { host, link, cut, write, wait, expect } = story({ seed: 7 })
 *     host('α', 'β')
 *     link('α', 'β', { latencyMs: 50 })
 *     write('α', (store) => store.counter('calls').increment(2))
 *     wait(500)
 *     expect('β', (store) => store.counter('calls').value, 2)
 */
import { GossipError, shown } from '../../lib/base/errors.js'
import type { Json } from '../../lib/base/json.js'
import type { Store } from '../../lib/host/store/store.js'
import type { HostOptions, SimHost } from './host.js'
import type { LinkOptions, Notice, SimLink } from './link.js'
import { Network } from './network.js'
import type { NetworkOptions } from './network.js'

/** The steps of a story. The functions do not use `this`, so callers can destructure them. */
export type Story = {
  /** The underlying network, for actions that have no step. */
  network: Network
  /** Adds several hosts, or one host with options. */
  host(...names: string[] | [name: string, options: HostOptions]): void
  /** Links two hosts. */
  link(first: string, second: string, options?: LinkOptions): void
  /** Cuts the links between two hosts until `heal`. `notice` selects the hosts that notice. */
  cut(first: string, second: string, notice?: Notice): void
  /** Holds back all data from one host to another. Their links stay connected. */
  silence(from: string, to: string): void
  /** Repairs cuts and silences: between two hosts, on all links of one host, or on all links. */
  heal(first?: string, second?: string): void
  /** Crashes a host. Only its journal survives. */
  crash(name: string): void
  /** Restarts a host. Only its journal survives. */
  restart(name: string): void
  /** Suspends a host for `ms`, like a sleeping machine. */
  pause(name: string, ms: number): void
  /** Calls `what` with the host's store, and returns the result. */
  write<Result>(name: string, what: (store: Store) => Result): Result
  /** Advances virtual time by `ms`. */
  wait(ms: number): void
  /**
   * Throws unless `read` returns `expected`. `who` is a host, or `everyone` for all running hosts.
   */
  expect(who: string, read: (store: Store) => unknown, expected: Json | undefined): void
}

/** Starts a story. The same seed and the same steps produce the same run. */
export function story(options: NetworkOptions = {}): Story {
  const network = new Network(options)
  return {
    network,
    ...setupSteps(network),
    ...faultSteps(network),
    wait: (ms) => network.run(ms),
    write: (name, what) => what(runningHost(network, name, 'write').store),
    expect: (who, read, expected) => {
      const hosts = who === 'everyone' ? network.running : [runningHost(network, who, 'be read')]
      const when = `at ${Math.round(network.clock.now())} ms, with seed ${options.seed ?? 1}`
      for (const { name, store } of hosts) {
        const [there, isAnswer] = answerOf(store, read)
        if (isAnswer && isSame(there, expected)) continue
        const result = `${isAnswer ? 'gave' : 'failed:'} ${describe(there)}`
        throw new Error(`${name} was expected to give ${describe(expected)} and ${result} (${when}).`)
      }
    }
  }
}

type SetupSteps = Pick<Story, 'host' | 'link'>

function setupSteps(network: Network): SetupSteps {
  return {
    host: (...given) => {
      const [first, options] = given
      if (typeof options === 'object') network.add(first, options)
      else for (const name of given as string[]) network.add(name)
    },
    link: (first, second, options) => {
      network.link(first, second, options)
    }
  }
}

type FaultSteps = Pick<Story, 'cut' | 'silence' | 'heal' | 'crash' | 'restart' | 'pause'>

function faultSteps(network: Network): FaultSteps {
  const silent = new Map<SimLink, [boolean, boolean]>()
  return {
    cut: (first, second, notice) => {
      for (const link of between(network, first, second)) link.cut(notice)
    },
    silence: (from, to) => {
      for (const link of between(network, from, to)) {
        const forward = link.hosts[0] === network.host(from)
        const [there, back] = silent.get(link) ?? [false, false]
        silent.set(link, [forward || there, !forward || back])
        link.silence(forward || there, !forward || back)
      }
    },
    heal: (first, second) => {
      const healed = first === undefined ? network.links : between(network, first, second)
      for (const link of healed) {
        silent.delete(link)
        link.heal()
      }
    },
    crash: (name) => network.crash(name),
    restart: (name) => network.restart(name),
    pause: (name, ms) => runningHost(network, name, 'be paused').pause(ms)
  }
}

/** Returns the matching links. Throws if none match, because the step would silently do nothing. */
function between(network: Network, first: string, second?: string): SimLink[] {
  const links = network.between(first, second)
  if (links.length > 0) return links
  throw new GossipError('ERR_OPTION', `${first} has no link${second === undefined ? '' : ` with ${second}`} in this story.`)
}

function runningHost(network: Network, name: string, what: string): SimHost {
  const host = network.host(name)
  if (!host.running) throw new GossipError('ERR_OPTION', `${name} is not running and cannot ${what}.`)
  return host
}

function answerOf(store: Store, read: (store: Store) => unknown): [answer: unknown, isAnswer: boolean] {
  try {
    return [read(store), true]
  } catch (error) {
    return [error instanceof Error ? error.message : error, false]
  }
}

/** Compares as JSON text. The order of keys matters; differences that JSON cannot show do not. */
function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b)
}

function describe(value: unknown): string {
  return typeof value === 'string' ? shown(value) : JSON.stringify(value) ?? 'nothing'
}
