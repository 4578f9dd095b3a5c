/**
 * Plays a random history of rooms, checks the promises at its end, and shrinks a history that breaks one.
 */
import { isDeepStrictEqual } from 'node:util'
import { isGossipError } from '../../../../lib/base/errors.js'
import type { PendingRoom } from '../../../../addons/rooms/events.js'
import { idleFaults } from '../idle.js'
import { loadsDuring } from '../stories/story.js'
import { minute, second, type Host } from '../world.js'
import { fleetingMs, type Ledger, type View } from './ledger.js'
import { Player } from './player.js'
import { scriptOf, type Script } from './script.js'

/** Hosts must rest within this time after the last fault. */
const restMsMax = 5 * minute

/** Returns the faults of the history of a seed. */
export function roomsHistory(seed: number): Promise<string[]> {
  return play(scriptOf(seed))
}

export async function play(script: Script): Promise<string[]> {
  const player = new Player(script)
  await player.playSteps()
  await player.heal()
  const held = await heldViews(player)
  const doubts = held.size > 0 ? await wrongDoubts(player) : []
  if (doubts.length > 0) return doubts
  if (!await comesToRest(player)) return [`the hosts never come to rest: ${describeWork(player)}`]
  const faults = [...player.faults, ...errorsOf(player), ...strayRooms(player), ...await wrongCopies(player, held)]
  if (faults.length === 0) faults.push(...await needlessWork(player))
  return faults.length > 0 ? faults : idleFaults(player.world, player.hosts)
}

/** Leaves out steps, and then pauses, for as long as the history still fails in the same way. */
export async function shrink(script: Script): Promise<Script> {
  let { steps } = script
  const sortOf = (fault = ''): string => fault.replace(/(room|server|phone)-\d+|[\d, ]|[[{].*/g, '')
  const sort = sortOf((await play(script))[0])
  const tryWith = async (fewer: Script['steps']): Promise<void> => {
    if ((await play({ ...script, steps: fewer })).some((fault) => sortOf(fault) === sort)) steps = fewer
  }
  for (const size of [16, 4, 1, 1]) {
    for (let at = steps.length - size; at >= 0; at -= size) await tryWith([...steps.slice(0, at), ...steps.slice(at + size)])
  }
  for (const at of steps.keys()) await tryWith(steps.map((step, i) => (i === at ? { ...step, thenMs: 0 } : step)))
  return { ...script, steps }
}

/** Lists the loaded rooms, and those that wait for a session; '' if there are none. */
function describeWork({ hosts }: Player): string {
  return hosts.flatMap((host) => {
    if (!host.isUp) return `${host.name} is down`
    const pending = pendingAt(host)
    const work = [...host.disk.loaded.map((name) => `${name} loaded`), ...pending.map(({ name, reason }) => `${name} ${reason}`)]
    return work.map((one) => `${host.name} has ${one}`)
  }).join(', ')
}

/**
 * Returns what each open store shows once no room is pending, by host and room. Open rooms may
 * take all places of a host for good. The result is then empty.
 */
async function heldViews(player: Player): Promise<Map<string, View>> {
  const { world, hosts, actors, ledgers } = player
  const isPending = (host: Host): boolean => !host.isUp || pendingAt(host).length > 0
  for (let calmMs = 0, leftMs = minute; calmMs <= fleetingMs; leftMs -= second / 2) {
    if (leftMs <= 0 || [...actors.values()].every(({ held }) => held.length === 0)) return new Map()
    player.reconnect()
    await world.run(second / 2)
    calmMs = hosts.some(isPending) ? 0 : calmMs + second / 2
  }
  return new Map([...actors].flatMap(([host, { held }]) => {
    return held.map(({ name, store }) => [`${host} ${name}`, (ledgers.get(name) as Ledger).view(store)])
  }))
}

/** An idle open room knows its servers, with or without a session, and doubts them when the wires go silent. */
async function wrongDoubts(player: Player): Promise<string[]> {
  const { world, actors, script: { routes, seed } } = player
  const rooms = [...actors].flatMap(([client, { host, held }]) => {
    const isServed = (name: string): boolean =>
      routes.some((route) => route.client === client && !player.isBanned(route.server, name))
    return held.filter(({ name }) => isServed(name)).map((room) => ({ ...room, host }))
  })
  await world.run(15 * second)
  // A wire that was cut without notice is rightly in doubt until it times out.
  const hasDeadWire = (host: Host): boolean =>
    host.rooms.statistics().streams !==
    world.wires.filter(({ client, server }) => [client.name, server.name].includes(host.name)).length
  const idle = rooms.filter(({ host }) => pendingAt(host).length === 0 && !hasDeadWire(host))
  const faults = idle.filter(({ store }) => !store.coherent || !store.peers().some(({ synced }) => synced))
    .map(({ name, host, store }) => `${name} at ${host.name} has lost its peer while idle: ${JSON.stringify(store.doubts())}`)
  // A silence brings new sessions, which would heal other mistakes.
  if (seed % 3 !== 0) return faults
  for (const wire of world.wires) wire.stall()
  await world.run(12 * second)
  const unaware = idle.filter(({ store }) => store.coherent)
  return [...faults, ...unaware.map(({ name, host }) => `${name} at ${host.name} is coherent with a silent peer`)]
}

function pendingAt(host: Host): PendingRoom[] {
  return host.rooms.pending().filter(({ reason }) => reason !== 'forbidden')
}

/** Runs until no host has had work for some seconds. A wire that has timed out is dialled again. */
async function comesToRest(player: Player): Promise<boolean> {
  const { world, world: { clock } } = player
  let busyAt = clock.now()
  for (const end = clock.now() + restMsMax; clock.now() < end;) {
    player.release()
    player.reconnect()
    await world.run(second / 2)
    if (describeWork(player) !== '') busyAt = clock.now()
    if (clock.now() - busyAt > fleetingMs) return true
  }
  return false
}

/** Only a full disk, a silent peer and a power loss may cause errors. A peer with a full disk is silent in its sessions. */
function errorsOf({ hosts, wires, script: { steps } }: Player): string[] {
  const hasFullDisk = steps.some(({ type }) => type === 'fill disk')
  const hasLostPower = steps.some(({ type }) => type === 'lose power')
  const hasSilence = steps.some((step) => step.type === 'stall' || (step.type === 'cut' && step.notice !== 'both'))
  const codes = [...hasFullDisk ? ['ERR_DISK'] : [], ...hasFullDisk || hasSilence ? ['ERR_HELLO', 'ERR_TIMEOUT', 'ERR_BYE'] : []]
  const unexplained = (errors: readonly unknown[]): string[] => {
    const texts = errors.filter((error) => !isGossipError(error) || !codes.includes(error.code)).map(String)
    return texts.filter((text) => !hasLostPower || !/ERR_JOURNAL.*damaged/.test(text))
  }
  return [
    ...hosts.flatMap(({ name, errors }) => unexplained(errors).map((error) => `${name} reported ${error}`)),
    ...hosts.flatMap(({ name, disk }) => disk.overlaps.map((room) => `${name} used the folder of ${room} while it was open`)),
    ...wires.flatMap(({ errors }) => unexplained(errors).map((error) => `a stream ended with ${error}`))
  ]
}

/** A host may load only rooms that it has opened, or that it allows its clients. */
function strayRooms(player: Player): string[] {
  return [...player.actors].flatMap(([name, { host, opened }]) => {
    const isServer = player.script.routes.some(({ server }) => server === name)
    const strays = host.disk.loads.filter((room) => !opened.has(room) && (!isServer || player.isBanned(name, room)))
    return [...new Set(strays)].map((room) => `${name} has loaded ${room}, which it never allowed`)
  })
}

/** Compares each room on copies of the disks, so that the comparison wakes nothing. */
async function wrongCopies(player: Player, held: ReadonlyMap<string, View>): Promise<string[]> {
  const copies = []
  for (const host of player.hosts) copies.push(await host.copy())
  const faults = []
  for (const [name, ledger] of player.ledgers) {
    const views = new Map<string, View>()
    for (const copy of copies) if (copy.rooms.has(name)) views.set(copy.name, await copy.use((store) => ledger.view(store), name))
    for (const [host, view] of views) {
      const shown = held.get(`${host} ${name}`) ?? view
      if (!isDeepStrictEqual(shown, view)) faults.push(`${name} at ${host} lagged while open: ${JSON.stringify([shown, view])}`)
    }
    for (const group of groupsOf(player, name, new Set(views.keys()))) {
      const seen = [...group].map((host) => ({ host, view: views.get(host) ?? ledger.emptyView }))
      const { view } = seen[0] as { view: View }
      const isEqual = seen.every((other) => isDeepStrictEqual(other.view, view))
      const found = isEqual
        ? [...ledger.faultsOf(view, group), ...needlessAuthors(player, view)]
        : [`differs: ${JSON.stringify(seen)}`]
      faults.push(...found.map((fault) => `${name} at ${[...group].join(', ')}: ${fault}`))
    }
  }
  return faults
}

/** Returns the sets of hosts that must agree on a room. A route carries a room if its client has it. */
function groupsOf(player: Player, name: string, holders: ReadonlySet<string>): Set<Set<string>> {
  const groups = new Map(player.hosts.map((host) => [host.name, new Set([host.name])]))
  for (const { client, server } of player.script.routes) {
    if (!holders.has(client) || player.isBanned(server, name)) continue
    const joined = new Set([...groups.get(client) ?? [], ...groups.get(server) ?? []])
    for (const host of joined) groups.set(host, joined)
  }
  return new Set(groups.values())
}

/** Neither a load nor a crash of the process begins a new author. */
function needlessAuthors({ actors, script }: Player, { authors }: View): string[] {
  if (script.isSigned) return []
  return [...actors].flatMap(([name, { losses, hasDiskFailed }]) => {
    const count = authors.filter((author) => author.startsWith(`${name}~`)).length
    return count > losses + 1 && !hasDiskFailed ? `${name} has ${count} authors after ${losses} losses` : []
  })
}

/** Equal rooms cause no load and no session, neither as time passes nor at a reconnect. */
async function needlessWork(player: Player): Promise<string[]> {
  const { world, hosts } = player
  const redial = (): void => {
    world.cut()
    player.reconnect()
  }
  if (await loadsDuring(hosts, () => world.run(minute)) > 0) return ['a room was loaded after all had come to rest']
  // A closed room's digest covers a value that has since expired, until its next load. Each
  // reconnect brings that load to one more neighbour.
  const hasExpiry = [...player.ledgers.values()].some(({ hasFleeting }) => hasFleeting)
  // A room whose close has failed has no digest until its next load.
  const hasFailed = [...player.actors.values()].some(({ hasDiskFailed }) => hasDiskFailed)
  for (let left = hasExpiry ? hosts.length : Number(hasFailed); left > 0; left -= 1) {
    redial()
    if (!await comesToRest(player)) return [`the hosts never come to rest again: ${describeWork(player)}`]
  }
  redial()
  const loads = await loadsDuring(hosts, () => world.run(10 * second))
  const sessions = world.wires.flatMap((wire) => wire.sessions)
  return loads + sessions.length > 0 ? [`an idle reconnect caused ${loads} loads, and sessions of [${sessions.join(', ')}]`] : []
}
