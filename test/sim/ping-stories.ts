/**
 * Scripted histories of a host whose pings wait for their answers.
 */
import { hello, World } from './world.js'

const pingMs = 100

/** A host whose peer talks, but answers no ping unless the story says so. */
function scriptedPeer() {
  const world = new World()
  const probe = world.probe(world.host('a', { limits: { pingMs } })).say(hello('b'), { a: {}, y: true })
  const hear = (): number[] => probe.hear().flatMap(({ t }) => Array.isArray(t) ? [Number(t[0])] : [])
  let sentAt = 0
  return {
    /** Waits for the host's next regular pings, and returns their timestamps. */
    wait: (rounds = 1): number[] =>
      Array.from({ length: rounds }, () => {
        world.run(pingMs)
        probe.say({ a: {} })
        return hear()
      }).flat(),
    /** Sends a ping, and returns the timestamps of the host's answers. */
    ping: (echo: number): number[] => {
      probe.say({ t: [sentAt += 1, echo, 0] })
      return hear()
    }
  }
}

/**
 * The host answers a ping between two of its own. The peer's next request echoes that answer, and crosses
 * the second ping. Returns whether the host answers that request.
 */
export function answersCrossingPing(): boolean {
  const { wait, ping } = scriptedPeer()
  const [first = 0] = wait()
  const [answer = 0] = ping(0)
  wait()
  ping(first)
  return ping(answer).length === 1
}

/** The peer answers `count` pings one by one, late. Returns how many of those answers are answered, and of one request after them. */
export function repliesAfterOpenPings(count: number): { toAnswers: number; toRequest: number } {
  const { wait, ping } = scriptedPeer()
  const open = wait(count)
  const early = ping(open.shift() ?? 0)
  open.push(...wait(2))
  return { toAnswers: [early, ...open.map(ping)].flat().length, toRequest: ping(open.at(-1) ?? 0).length }
}
