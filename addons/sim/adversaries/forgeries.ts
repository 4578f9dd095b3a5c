/**
 * Adversaries that forge changes of other hosts, or write harmful changes of their own.
 */
import { replicaOf } from '../checks/check.js'
import type { AdversaryLink } from './adversary-link.js'
import type { Behaviour, AdversaryContext } from './context.js'

const largest = Number.MAX_SAFE_INTEGER

/**
 * Forges changes of other authors, in existing and new cells, with used and unused sequence
 * numbers.
 */
export function forger(context: AdversaryContext): Behaviour {
  const { chance, traffic } = context
  return {
    act: (link) => {
      const others = [...traffic.authors].filter(([author]) => !author.startsWith(`${link.host.name}~`))
      if (others.length === 0) return
      const [author, top] = chance.pick(others)
      const { kind, name, part } = context.anyName()
      const seq = Math.min(largest, Math.max(1, top + chance.pick([-5, 0, 1, 2, 1_000, largest])))
      link.say(context.changes(author, kind, [{ seq, name, part, body: context.bodyOf(kind, part, seq) }]))
      if (chance.odds(0.3)) link.say({ a: { [author]: seq }, u: link.said, y: 'these' })
    }
  }
}

/**
 * Sends different changes under one sequence number (equivocation).
 *
 * Each host gets a different body for the adversary's own changes. The adversary also forwards
 * changes with another body, to arrive before the original.
 */
export function doubler(context: AdversaryContext): Behaviour {
  const { chance } = context
  const links = new Set<AdversaryLink>()
  type Target = { kind: string; name: string; part: string; seq: number }
  const send = (author: string, { kind, name, part, seq }: Target, to: readonly AdversaryLink[]): void => {
    for (const link of to) {
      if (link.up) link.say(context.changes(author, kind, [{ seq, name, part, body: context.bodyOf(kind, part, seq) }]))
    }
  }
  return {
    open: (link) => {
      links.add(link)
      context.hello(link)
    },
    hear: (link, message) => {
      const heard = link.hearing.changes(message).at(-1)
      if (heard !== undefined && chance.odds(0.5)) {
        send(heard.author, heard, [...links].filter((other) => other.host !== link.host))
      }
    },
    act: () => send(context.author, { ...context.anyName(), seq: context.nextSeq }, [...links])
  }
}

/** Sends a host forged changes that name this host as their author. */
export function impostor(context: AdversaryContext): Behaviour {
  const { chance, traffic } = context
  return {
    act: (link) => {
      const own = [...traffic.authors].filter(([author]) => author.startsWith(`${link.host.name}~`))
      if (own.length === 0) return
      const [author, top] = chance.pick(own)
      const { kind, name, part } = context.anyName()
      const seq = Math.min(largest, Math.max(1, top + chance.pick([-3, -1, 0, 1, 50, largest])))
      link.say(context.changes(author, kind, [{ seq, name, part, body: context.bodyOf(kind, part, seq) }]))
      if (chance.odds(0.3)) link.say({ a: { [author]: seq }, u: link.said, y: true })
    }
  }
}

/**
 * Sets the expiry of other hosts' names: to the past, now, soon or the largest time.
 *
 * Sometimes it only reports a known expiry that no change has set.
 */
export function reaper(context: AdversaryContext): Behaviour {
  const { chance, network } = context
  return {
    act: (link) => {
      const now = Math.floor(network.clock.date())
      const ends = [1, now - 1_000, now, now + 500, now + 5_000, largest, 0]
      const { kind, name } = context.anyName()
      const expire = chance.odds(0.5) ? chance.pick(ends) : [chance.pick([null, ...ends]), chance.pick(ends)]
      const seq = context.nextSeq
      const body = kind === 'counter' ? [0, 0] : kind === 'register' ? [0] : [0, {}, {}]
      link.say(context.changes(context.author, kind, [{ seq, name, expire, body }]))
    }
  }
}

/**
 * Writes registers with future timestamps: just within `skewMsMax`, beyond it, and at the maximum.
 */
export function prophet(context: AdversaryContext): Behaviour {
  const { chance, traffic } = context
  return {
    act: (link) => {
      const registers = traffic.cells.filter(({ kind }) => kind === 'register')
      const name = registers.length > 0 ? chance.pick(registers).name : `${context.name}0`
      const { skewMsMax } = replicaOf(link.host.store).limits
      const future = [skewMsMax - 20, skewMsMax + 200, 10 * skewMsMax].map((aheadMs) => context.stamp(aheadMs))
      const stamp = chance.pick([...future, largest])
      link.say(context.changes(context.author, 'register', [{ seq: context.nextSeq, name, body: [stamp, 'the end is near'] }]))
    }
  }
}

/** Sends absurd set changes: removals of all future adds, invented authors, very large maps. */
export function tangler(context: AdversaryContext): Behaviour {
  const { chance, traffic } = context
  const maps = (): Record<string, number>[] => [
    {},
    Object.fromEntries([...traffic.authors.keys()].map((author) => [author, largest])),
    { [context.anyAuthor()]: largest },
    Object.fromEntries(Array.from({ length: 400 }, (_, i) => [`nobody${i}~1`, chance.whole(1, largest)]))
  ]
  return {
    act: (link) => {
      const sets = traffic.cells.filter(({ kind }) => kind === 'set')
      const { name, part } = sets.length > 0 && chance.odds(0.9)
        ? chance.pick(sets)
        : { name: `${context.name}0`, part: `=${chance.whole(0, 99)}` }
      const seq = context.nextSeq
      const seen = { [context.anyAuthor()]: Array.from({ length: chance.whole(1, 200) }, (_, i) => i + 1) }
      const body = part === ''
        ? [0, chance.pick(maps()), chance.pick([{}, seen])]
        : [chance.pick([0, seq, 1, largest]), chance.pick(maps())]
      link.say(context.changes(context.author, 'set', [{ seq, name, part, body }]))
    }
  }
}
