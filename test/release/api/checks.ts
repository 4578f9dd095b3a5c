/**
 * Compares the final state of all hosts with what the model requires and allows.
 */
import { type World } from './world.js'
import { type Write } from './model.js'

type Of<K extends Write['kind']> = Extract<Write, { kind: K }>

function isOf<K extends Write['kind']>(write: Write, kind: K): write is Extract<Write, { kind: K }> {
  return write.kind === kind
}

export function checkAll(world: World): void {
  const { hosts, model } = world
  const sure = world.lossy ? new Set<number>() : model.sure()
  const [first] = hosts
  if (first === undefined) return
  const views = hosts.map((host) => host.view())
  views.forEach((view, i) => {
    for (const [what, value] of Object.entries(view)) {
      if (JSON.stringify(value) !== JSON.stringify(views[0]?.[what]))
        world.fault(
          `${what} is ${JSON.stringify(views[0]?.[what])} at ${first.name} and ${JSON.stringify(value)} at ${hosts[i]?.name}`
        )
    }
  })
  const names = hosts.map((host) => JSON.stringify(host.store.names()))
  names.forEach((one, i) => {
    if (one !== names[0]) world.fault(`${first.name} lists ${names[0]}, and ${hosts[i]?.name} ${one}`)
  })
  for (const host of hosts) {
    for (const { host: peer, why } of host.core?.doubts() ?? []) world.fault(`${host.name} still doubts ${peer}: ${why}`)
  }
  if (world.faults.length > 0) return

  for (const host of hosts) {
    for (const store of host.stores)
      if (JSON.stringify(host.view(store)) !== JSON.stringify(host.view()))
        world.fault(`two stores of ${host.name} on one core hold ${JSON.stringify([host.view(), host.view(store)])}`)
    for (const { kind, name } of host.store.names()) {
      const [value, read] = [host.store.counter(name).value, host.reader?.value(name)]
      if (kind === 'counter' && value !== read)
        world.fault(`counter ${name} of ${host.name} is ${value}, and ${read} by the changes that were read`)
    }
  }

  for (const name of new Set(model.writes.map((write) => write.name))) {
    // It ends at 30 s, by clocks that are right by now.
    if (name === 'brief' && world.clock.now() >= 30_000) {
      if (first.store.names(name).length > 0 || first.store.counter(name).value !== 0)
        world.fault(`${name} has ended and is there`)
      continue
    }
    const of = <K extends Write['kind']>(kind: K): Of<K>[] =>
      model.writes.filter((write) => isOf(write, kind) && write.name === name) as Of<K>[]
    checkCounter(world, name, of('counter'), sure)
    checkRegister(world, name, of('register'), sure)
    checkSet(world, name, of('add'), of('delete'), sure)
  }
  for (const [host, other] of world.listening()) host.checker.check(other.emitter)
  for (const { checker } of hosts) world.faults.push(...checker.faults)
}

/** Counts are sums: all that is surely there, and nothing that was not written. */
function checkCounter(world: World, name: string, writes: readonly Of<'counter'>[], sure: ReadonlySet<number>): void {
  const sum = (some: readonly Of<'counter'>[]): number => some.reduce((all, { by }) => all + Math.abs(by), 0)
  const [plus, minus] = [writes.filter(({ by }) => by > 0), writes.filter(({ by }) => by < 0)]
  const isSure = ({ id }: Write): boolean => sure.has(id)
  const [low, high] = [sum(plus.filter(isSure)) - sum(minus), sum(plus) - sum(minus.filter(isSure))]
  const value = world.hosts[0]?.store.counter(name).value ?? 0
  if (value < low || value > high)
    world.fault(`counter ${name} is ${value}, and must be ${low === high ? low : `from ${low} to ${high}`}`)
}

/** A register holds a write over which nobody surely wrote; of writes that knew nothing of each other the later one. */
function checkRegister(world: World, name: string, writes: readonly Of<'register'>[], sure: ReadonlySet<number>): void {
  const value = (world.hosts[0]?.store.register(name).value ?? null) as number | null
  const holds = (one: Of<'register'>): boolean => one.value === value
  if (value === null && !writes.some(({ id, value: written }) => written !== null && sure.has(id))) return
  if (!writes.some(holds)) return world.fault(`register ${name} is ${value}, which nobody wrote`)
  if (value === null) return
  const above = (over: number | null): boolean =>
    over !== null && (over === value || above(writes.find((one) => one.value === over)?.over ?? null))
  const later = writes.find(({ id, value: written, over }) => sure.has(id) && written !== value && above(over))
  if (later !== undefined)
    world.fault(`register ${name} is ${value}, though ${later.host} read that and wrote ${later.value} over it`)
  const newer = writes.find(({ id, at }) => sure.has(id) && !world.strange && at > (writes.find(holds)?.at ?? 0) + 100)
  if (newer !== undefined) world.fault(`register ${name} is ${value}, though ${newer.host} wrote ${newer.value} later`)
}

/** An element is in if there is an add that nobody who took it out had seen; it is out if every add was seen by somebody who did. */
function checkSet(
  world: World,
  name: string,
  adds: readonly Of<'add'>[],
  deletes: readonly Of<'delete'>[],
  sure: ReadonlySet<number>
): void {
  for (const element of new Set(adds.map((add) => add.element))) {
    const [into, out] = [adds.filter((add) => add.element === element), deletes.filter((one) => one.element === element)]
    const isIn = world.hosts[0]?.store.set(name).has(element) === true
    const free = into.find(({ id }) =>
      sure.has(id) && !out.some(({ seen, perhaps }) => seen.includes(id) || perhaps.includes(id))
    )
    if (!isIn && free !== undefined)
      world.fault(`${element} is not in set ${name}, though ${free.host} added it and nobody who had seen that took it out`)
    const isGone = into.every(({ id }) => out.some((one) => sure.has(one.id) && one.seen.includes(id)))
    if (isIn && isGone) world.fault(`${element} is in set ${name}, though all who added it were seen by who took it out`)
  }
}
