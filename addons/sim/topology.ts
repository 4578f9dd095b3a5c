/**
 * Builds common network topologies, as pairs of linked hosts.
 */
import { GossipError, shown } from '../../lib/base/errors.js'
import type { Chance } from './chance.js'

/** The indexes of two linked hosts. */
export type Pair = readonly [number, number]

/**
 * The shape of a network: `line`, `ring`, `star`, `mesh`, or one of these:
 *
 * - `random:k`: each host has k links, rarely fewer.
 * - `world:k`: a small world. Hosts on a ring link to their k nearest; some links are rewired.
 * - `sites`: two meshes with one bridge.
 */
export type Topology = 'line' | 'ring' | 'star' | 'mesh' | 'sites' | `random:${number}` | `world:${number}`

/** The fraction of rewired links in a small world (Watts and Strogatz, 1998). */
const movedShare = 0.1

/** Returns the links for `count` hosts. The graph is always connected. */
export function pairsOf(topology: Topology, count: number, chance: Chance): Pair[] {
  const [shape, degree] = read(topology)
  if (shape === 'line') return range(count - 1).map((i) => [i, i + 1])
  if (shape === 'ring') return ring(count, 1)
  if (shape === 'star') return range(count - 1).map((i) => [0, i + 1])
  if (shape === 'mesh') return mesh(0, count)
  if (shape === 'sites') return sites(count)
  if (degree >= count) return mesh(0, count)
  return shape === 'random' ? regular(count, degree, chance) : smallWorld(count, degree, chance)
}

/**
 * Returns `text` as a topology.
 *
 * @throws GossipError `ERR_OPTION` for an unknown topology.
 */
export function topologyOf(text: string): Topology {
  read(text)
  return text as Topology
}

function read(text: string): [shape: string, degree: number] {
  const [shape, degree] = text.split(':') as [string, string | undefined]
  const plain = ['line', 'ring', 'star', 'mesh', 'sites'].includes(shape) && degree === undefined
  const counted = ['random', 'world'].includes(shape) && Number.isSafeInteger(Number(degree)) && Number(degree) >= 2
  if (plain || counted) return [shape, Number(degree ?? 0)]
  const known = 'line, ring, star, mesh, sites, random:k or world:k, with k at least 2'
  throw new GossipError('ERR_OPTION', `there is no topology ${shown(text)}; use ${known}.`)
}

function ring(count: number, reach: number): Pair[] {
  const pairs = new Map<string, Pair>()
  for (let i = 0; i < count; i += 1) for (let d = 1; d <= reach; d += 1) put(pairs, i, (i + d) % count)
  return [...pairs.values()]
}

function mesh(from: number, to: number): Pair[] {
  const pairs: Pair[] = []
  for (let i = from; i < to; i += 1) for (let j = i + 1; j < to; j += 1) pairs.push([i, j])
  return pairs
}

function sites(count: number): Pair[] {
  const half = count >> 1
  return count < 2 ? [] : [...mesh(0, half), ...mesh(half, count), [0, half]]
}

/**
 * Builds a random regular graph from shuffled rings through all hosts. An odd degree adds a
 * matching.
 */
function regular(count: number, degree: number, chance: Chance): Pair[] {
  const pairs = new Map<string, Pair>()
  for (let left = degree; left > 0; left -= 2) {
    const order = chance.shuffled(range(count))
    const step = left === 1 ? 2 : 1
    for (let i = 0; i < count; i += step) put(pairs, order[i] as number, order[(i + 1) % count] as number)
  }
  complete(pairs, count, degree, chance)
  return [...pairs.values()]
}

/** Links hosts that still lack links to each other, where possible. Two rings may share a link. */
function complete(pairs: Map<string, Pair>, count: number, degree: number, chance: Chance): void {
  const left = new Map(range(count).map((i) => [i, degree]))
  const use = (i: number): void => void left.set(i, (left.get(i) ?? 0) - 1)
  const lacks = (i: number): boolean => (left.get(i) ?? 0) > 0
  for (const pair of pairs.values()) pair.forEach(use)
  const lacking = chance.shuffled(range(count).filter(lacks))
  for (const i of lacking) for (const j of lacking) if (lacks(i) && lacks(j) && put(pairs, i, j)) [i, j].forEach(use)
}

function smallWorld(count: number, degree: number, chance: Chance): Pair[] {
  const pairs = new Map<string, Pair>()
  for (const [i, j] of ring(count, Math.max(1, degree >> 1))) {
    // The basic ring stays, so that the graph is connected.
    const near = j === (i + 1) % count || i === (j + 1) % count
    put(pairs, i, !near && chance.odds(movedShare) ? chance.whole(0, count - 1) : j)
  }
  return [...pairs.values()]
}

/** Adds a pair and returns true, unless it is a duplicate or links a host to itself. */
function put(pairs: Map<string, Pair>, i: number, j: number): boolean {
  const pair: Pair = [Math.min(i, j), Math.max(i, j)]
  if (i === j || pairs.has(pair.join('-'))) return false
  pairs.set(pair.join('-'), pair)
  return true
}

function range(count: number): number[] {
  return Array.from({ length: Math.max(0, count) }, (_, i) => i)
}
