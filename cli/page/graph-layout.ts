/**
 * Computes the hosts and links to draw, and their layout. The input is one host's view, or the view
 * of a whole demo.
 */
import type { DemoPeer, DemoView } from '../demo/state-types.js'
import type { View } from '../http/routes/page-snapshots.js'

export type HostState = 'self' | 'up' | 'doubt' | 'down' | 'far'

export type Dot = { name: string; state: HostState; note: string }

export type LinkState = 'live' | 'catching' | 'silent' | 'away' | 'cut'

/** A link between two hosts; `out` is from `a` to `b`. */
export type Line = {
  a: string
  b: string
  state: LinkState
  lag: number
  rttMs: number | null
  changesOut: number
  changesIn: number
  bytes: number
  /** Whether it can be cut and healed here. */
  cuttable: boolean
}

/** `farLinks` join other hosts, so this host knows neither their state nor their traffic. */
export type Picture = { dots: Dot[]; lines: Line[]; farLinks: readonly [string, string][] }

function stateOf(peer: DemoPeer): LinkState {
  if (!peer.connected) return 'away'
  return peer.silent ? 'silent' : peer.synced ? 'live' : 'catching'
}

function lineOf(a: string, peer: DemoPeer): Line {
  const { host, lag, rttMs, changesIn, changesOut, bytesIn, bytesOut } = peer
  const bytes = (bytesIn ?? 0) + (bytesOut ?? 0)
  return { a, b: host, state: stateOf(peer), lag, rttMs, changesOut, changesIn, bytes, cuttable: false }
}

/** The network as one host knows it: the members, other writers, its own links and its peers' links. */
export function pictureOf(view: View): Picture {
  const doubts = new Map(view.doubts.map(({ host, why }) => [host, why]))
  const peers = view.peers.map(({ host, connected }): Dot => {
    const why = doubts.get(host)
    return { name: host, state: why !== undefined ? 'doubt' : connected ? 'up' : 'down', note: why ?? '' }
  })
  const self: Dot = { name: view.host, state: 'self', note: 'this host' }
  const missing = new Set(view.members.filter(({ state }) => state === 'missing').map(({ host }) => host))
  const others = new Set([...view.members.map(({ host }) => host), ...view.others])
  for (const { name } of [self, ...peers]) others.delete(name)
  const far = [...others].map((name): Dot => (
    missing.has(name) ? { name, state: 'down', note: 'missing' } : { name, state: 'far', note: 'no link from here' }
  ))
  // Sorted, so that a host keeps its place when it gains or loses its link.
  const rest = [...peers, ...far].sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }))
  return { dots: [self, ...rest], lines: view.peers.map((peer) => lineOf(view.host, peer)), farLinks: view.farLinks }
}

/** The whole network of a demo, combined from the links that each host reports. */
export function demoPicture(view: DemoView, seenFrom: string): Picture {
  const byName = new Map(view.hosts.map((host) => [host.name, host]))
  const dots = view.hosts.map(({ name, pid, coherent }): Dot => {
    const note = pid === null ? 'down' : coherent ? 'coherent' : 'not coherent'
    return { name, state: pid === null ? 'down' : name === seenFrom ? 'self' : coherent ? 'up' : 'doubt', note }
  })
  const lines = view.cables.map(({ a, b, cut }): Line => {
    const peer = byName.get(a)?.peers.find(({ host }) => host === b) ??
      mirrored(byName.get(b)?.peers.find(({ host }) => host === a))
    const line = peer === undefined ? gone(a, b) : lineOf(a, { ...peer, host: b })
    return { ...line, state: cut ? 'cut' : line.state, cuttable: true }
  })
  return { dots, lines, farLinks: [] }
}

function gone(a: string, b: string): Line {
  return { a, b, state: 'away', lag: 0, rttMs: null, changesOut: 0, changesIn: 0, bytes: 0, cuttable: false }
}

/** A link as its other end sees it. */
function mirrored(peer: DemoPeer | undefined): DemoPeer | undefined {
  return peer === undefined ? undefined : { ...peer, changesIn: peer.changesOut, changesOut: peer.changesIn }
}

export type Point = { x: number; y: number }

/**
 * Places hosts on an ellipse. This layout fits any network and is stable. `margin` stays free for
 * names.
 */
export function pointsOf(names: readonly string[], area: Point, margin: Point): Map<string, Point> {
  // Two hosts stand side by side, and a single one in the middle.
  const angles = names.map((_, i) => (2 * Math.PI * i) / names.length - (names.length > 2 ? Math.PI / 2 : Math.PI))
  const [x, y] = [names.length > 1 ? area.x / 2 - margin.x : 0, names.length > 2 ? area.y / 2 - margin.y : 0]
  // Centre the ring vertically: an odd count gives it a corner on top and a side at the bottom.
  const down = (y * (1 - Math.max(...angles.map(Math.sin)))) / 2
  return new Map(names.map((name, i) => {
    const angle = angles[i] ?? 0
    return [name, { x: area.x / 2 + x * Math.cos(angle), y: area.y / 2 + down + y * Math.sin(angle) }]
  }))
}

/** A rectangle: its top left corner and its size. */
export type Box = Point & { width: number; height: number }

/**
 * Places each name next to its host, without covering other hosts or names. A name without space is
 * omitted; the list of peers shows it.
 */
export function labelled(
  points: ReadonlyMap<string, Point>,
  radius: number,
  area: Point,
  sizeOf: (name: string) => { width: number; height: number }
): Map<string, Box> {
  const circles = [...points].map(([name, { x, y }]) => ({
    name,
    x: x - radius,
    y: y - radius,
    width: 2 * radius,
    height: 2 * radius
  }))
  const boxes = new Map<string, Box>()
  for (const [name, { x, y }] of points) {
    const { width, height } = sizeOf(name)
    if (Math.hypot(width, height) <= 2 * radius) {
      boxes.set(name, { x: x - width / 2, y: y - height / 2, width, height })
      continue
    }
    // Place the name on the outside, because the links are inside.
    const far = radius + 4
    const [isLeft, isBeside] = [x < area.x / 2, Math.abs(x - area.x / 2) > 1]
    const beside = { x: isLeft ? x - far - width : x + far, y: y - height / 2, width, height }
    const beyond = {
      x: Math.max(0, Math.min(area.x - width, x - width / 2)),
      y: y < area.y / 2 ? y - far - height : y + far,
      width,
      height
    }
    const candidates: Box[] = isBeside ? [beside, beyond] : [beyond]
    const free = candidates.find((box) =>
      isWithin(box, area) &&
      ![...circles.filter((circle) => circle.name !== name), ...boxes.values()].some((other) => overlap(box, other))
    )
    if (free !== undefined) boxes.set(name, free)
  }
  return boxes
}

function isWithin({ x, y, width, height }: Box, area: Point): boolean {
  return x >= 0 && y >= 0 && x + width <= area.x && y + height <= area.y
}

function overlap(a: Box, b: Box): boolean {
  return a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height
}
