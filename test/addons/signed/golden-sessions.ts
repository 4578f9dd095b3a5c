/**
 * Reads the sessions in test/golden, and makes the hosts of those that begin with hashes of lists.
 */
import { deepEqual } from 'node:assert'
import { readFileSync } from 'node:fs'
import { createStore, type Store } from '../../../index.js'
import { countConnection } from '../../../lib/base/few-connections.js'
import { followGraph } from '../../../addons/entries/signed.js'
import type { Cryptography } from '../../../lib/protocol/signed/cryptography.js'
import { nodeCryptography } from '../../../addons/signed/node-crypto.js'
import { Clock } from '../../support/clock.js'
import { FakePeer } from '../../support/stores.js'
import { count, crowdOf } from './follow-stories.js'
import { ann, bob, carl, eve, hostOf, meet, net, proofOf, type Host, type Person } from './hosts.js'
import { circle, giveLives } from './summary-stories.js'

/** The golden proofs sign hellos that say neither `dials` nor `passive`. */
export const asRecorded = { expected: true }

export type Golden = { from: string; frame: object }

/** A clock whose hosts do not say `few`. A golden proof covers both hellos, and those lack that feature. */
export function crowdedClock(): Clock {
  const clock = new Clock()
  for (let i = 0; i < 16; i += 1) countConnection(clock, 1)
  return clock
}

export function framesOf(name: string): Golden[] {
  return readFileSync(new URL(`../../golden/${name}.ndjson`, import.meta.url), 'utf8').trim().split('\n').map((line) => {
    const { from, text } = JSON.parse(line) as { from: string; text: string }
    return { from, frame: JSON.parse(text) as object }
  })
}

const people = { bob, carl }

/**
 * Plays the peer's frames to the host that is called `name` in a session. Throws unless that host
 * gets in sync, and sends the golden lists, hashes and changes.
 *
 * The peer's proof is signed again, because it covers the host's hello, which may gain features.
 */
export function replay(clock: Clock, host: Store, name: keyof typeof people, frames: Golden[]): void {
  const framesFrom = (isOwn: boolean): object[] => frames.flatMap(({ from, frame }) => ((from === name) === isOwn ? [frame] : []))
  const [peer, theirs] = [new FakePeer(host.createStream(asRecorded)), framesFrom(false)]
  const signer: Person = people[name === 'bob' ? 'carl' : 'bob']
  for (const frame of theirs) {
    clock.run(1)
    peer.say('proof' in frame ? { ...frame, sig: proofOf(signer, theirs[0], peer.heard[0]) } : frame)
  }
  clock.run(6_000)
  const listsIn = (all: object[]): object[] =>
    all.flat().flatMap((message) => {
      if ('proof' in message) return [{ ...message, sig: '' }]
      return ['lists', 'follow', 'sums', 'digests', 'stray', 'c'].some((key) => key in message) ? [message] : []
    })
  deepEqual(listsIn(peer.heard), listsIn(framesFrom(true)))
  deepEqual([host.peers()[0]?.synced, host.peers()[0]?.lag, host.statistics().unknown], [true, 0, 0])
}

function phoneAndPub(clock: Clock): [Host, Host] {
  return [
    hostOf(clock, bob, { device: 'b', random: () => 0.5, follow: [...circle, eve] }),
    hostOf(clock, carl, { device: 'c', random: () => 0.25, follow: [ann, bob, ...crowdOf(140).slice(3)] })
  ]
}

/** Bob's phone and Carl's pub, as they were before each golden session with sketches. */
export const sketchingHosts = {
  'signed-sketch'(clock: Clock): [Host, Host] {
    const [phone, pub] = phoneAndPub(clock)
    giveLives(clock, [phone, pub], 8)
    meet(clock, phone, pub)
    return [count(phone, 1), pub]
  },
  'signed-newcomer'(clock: Clock): [Host, Host] {
    const [phone, pub] = phoneAndPub(clock)
    giveLives(clock, [pub], 8)
    return [phone, pub]
  }
}

/** Bob's phone and Carl's pub before the golden session of a stray. Since the unfollow, Bob has deleted one register, and written one. */
export function strayHosts(clock: Clock): [Store, Store] {
  const graph = followGraph()
  const cryptography = nodeCryptography(carl.secret.export({ format: 'der', type: 'pkcs8' })) as Cryptography
  const signed = graph.signedFor(carl.id, cryptography, 'c')
  const pub = createStore({ time: clock, now: clock.date, random: () => 0.25, net, signed })
  const phone = hostOf(clock, bob, { device: 'b', random: () => 0.5, follow: [] })
  for (const name of ['address', 'name']) phone.register(`${bob.id}/${name}`).write('old')
  graph.follow(bob.id)
  meet(clock, phone, pub)
  graph.unfollow(bob.id)
  clock.run(500)
  phone.delete({ kind: 'register', name: `${bob.id}/address` })
  phone.register(`${bob.id}/name`).write('new')
  return [phone, pub]
}
