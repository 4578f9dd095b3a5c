/**
 * Adversaries that forge no changes. They make false claims, withhold or replay changes, and use
 * other hosts' names.
 */
import type { Message } from '../../../lib/protocol/wire/message.js'
import { packRanges } from '../../../lib/protocol/wire/packed-ranges.js'
import type { WireChange } from './message-reader.js'
import type { AdversaryLink } from './adversary-link.js'
import type { Behaviour, AdversaryContext } from './context.js'

/** Returns a version vector of all known authors. `upto` maps each true sequence number. */
function vector({ traffic }: AdversaryContext, upto: (seq: number) => number): Record<string, number> {
  return Object.fromEntries([...traffic.authors].map(([author, seq]) => [author, upto(seq)]))
}

/** Claims to hold, and to have sent, more changes than exist. */
export function liar(context: AdversaryContext): Behaviour {
  const { chance } = context
  return {
    act: (link) => {
      const beyond = chance.pick([0, 1, 1_000, 2 ** 40])
      link.say({ a: vector(context, (seq) => seq + beyond), u: link.said, ...chance.pick([{ y: true }, { y: 'these' }, {}]) })
    }
  }
}

/** Claims to hold nothing and to have refused everything. Then requests everything again. */
export function miser(context: AdversaryContext): Behaviour {
  const { chance } = context
  return {
    act: (link) => {
      const refusals = { room: chance.whole(0, 1e9), [`code${chance.whole(0, 99)}`]: 1 }
      link.say({ a: vector(context, () => 0), u: link.said, r: refusals, y: true })
      const n = context.traffic.cells.slice(0, 50).map(({ kind, name }) => [kind, name])
      link.say({ w: vector(context, () => 0), n })
    }
  }
}

/** Sends random claims: everything, nothing, or ranges with many holes and in any order. */
export function waverer(context: AdversaryContext): Behaviour {
  const { chance, traffic } = context
  return {
    act: (link) => {
      const a = vector(context, (seq) => chance.whole(0, 2 * seq))
      const d = Object.fromEntries(Object.entries(a).map(([author, have]) => [author, holes(have, chance.whole(0, 40))]))
      link.say({ a, d, u: link.said, ...chance.pick([{ y: true }, { y: 'these' }, { o: true }]) })
      if (chance.odds(0.2)) {
        link.say({ w: Object.fromEntries([...traffic.authors].map(([author]) => [author, chance.whole(0, 9)])) })
      }
      if (chance.odds(0.2)) link.say(scattered(context, link))
    }
  }
}

function holes(have: number, count: number): [number, number][] {
  return Array.from({ length: count }, (_, i) => [have + 2 + 2 * i, have + 2 + 2 * i])
}

/**
 * Returns a frame with thousands of ranges, in every field that has ranges. Its messages are falling or
 * shuffled, and their ranges lie between those of earlier frames.
 */
function scattered(context: AdversaryContext, link: AdversaryLink): object[] {
  const { chance } = context
  const [messages, rangesEach] = [20, 100]
  const [author, offset] = [context.anyAuthor(), chance.whole(0, 3)]
  const falling = Array.from({ length: messages }, (_, i) => {
    const ranges = holes(2 * rangesEach * (messages - 1 - i) + offset, rangesEach)
    const [a, d, packed] = [{ [author]: 0 }, { [author]: ranges }, { [author]: packRanges(ranges, 0) }]
    const have = { a, u: link.said, ...chance.pick([{ y: true }, { y: 'these' }, {}]) }
    return chance.pick([{ ...have, d }, { ...have, ranges: packed }, { ...have, got: packed }, { w: a, d }])
  })
  return chance.odds(0.5) ? falling : chance.shuffled(falling)
}

/** Forwards only a part of the changes, and claims to have sent all. */
export function withholder(context: AdversaryContext): Behaviour {
  const { chance, traffic } = context
  return {
    act: (link) => {
      for (const change of traffic.cells.slice(-20)) if (chance.odds(0.3)) link.say(frameOf(context, change))
      link.say({ a: vector(context, (seq) => seq), u: link.said, y: true })
    }
  }
}

/** Replays single old changes, and replays whole sessions of one host to another. */
export function replayer(context: AdversaryContext): Behaviour {
  const { chance, traffic } = context
  const playing = new WeakMap<AdversaryLink, Message[][]>()
  return {
    open: (link) => {
      const recordings = traffic.tapes.filter(({ host, frames }) => host !== link.host.name && frames.length > 0)
      if (recordings.length === 0 || chance.odds(0.3)) return context.hello(link)
      playing.set(link, [...chance.pick(recordings).frames])
    },
    act: (link) => {
      const recording = playing.get(link)
      if (recording !== undefined) {
        for (const frame of recording.splice(0, 10)) link.say(frame)
      } else if (traffic.cells.length > 0) {
        for (let i = 0; i < 10; i += 1)
          link.say(frameOf(context, chance.pick(traffic.cells)))
      }
      if (recording?.length === 0) link.drop()
    }
  }
}

/** Sends everything that it receives back to the sender. */
export function echo(context: AdversaryContext): Behaviour {
  return {
    hear: (link, message) => {
      if ('a' in message) {
        const a = Object.fromEntries(Object.entries(message.a).map(([key, have]) => [link.hearing.author(key), have]))
        link.say({ a, u: link.said, y: true })
      } else if (!('v' in message) && !('c' in message)) {
        link.say(message)
      }
    },
    act: (link) => {
      for (const change of context.traffic.cells.slice(-10)) link.say(frameOf(context, change))
    }
  }
}

/**
 * Uses the name of another host, with that host's life or another. Sometimes announces that it
 * leaves.
 */
export function poser(context: AdversaryContext): Behaviour {
  const { chance, traffic, network } = context
  const randomBye = (): object => ({ b: chance.pick(['close', 'error', 'lost']), ...(chance.odds(0.5) ? { leave: true } : {}) })
  return {
    open: (link) => {
      const author = chance.pick([...traffic.authors.keys(), `${chance.pick(network.hosts).name}~${context.life}`])
      const [host, life] = author.split('~') as [string, string]
      context.hello(link, host, life)
    },
    act: (link) => {
      if (chance.odds(0.3)) link.say({ a: vector(context, (seq) => seq), u: link.said, y: true })
      else if (chance.odds(0.2)) link.say(randomBye())
      else link.say({ t: [chance.whole(1, 1e12), chance.whole(0, 1e12), chance.whole(-9, 1e6)] })
    }
  }
}

/** Returns a frame for a change that a host sent. */
function frameOf(context: AdversaryContext, { author, seq, kind, name, part, expire, body }: WireChange): object {
  return context.changes(author, kind, [{ seq, name, part, expire, body }])
}
