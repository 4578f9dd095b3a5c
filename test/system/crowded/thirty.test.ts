/**
 * Runs thirty processes in network namespaces as one mesh, with the default limits, through a
 * silent partition and killed hosts.
 *
 * ROUNDS=20 repeats the faults; SEED chooses the hosts that they hit.
 */
import type { ChildProcess } from 'node:child_process'
import { once, setMaxListeners } from 'node:events'
import { setTimeout as wait } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import test from 'tape'
import { Chance } from '../../../addons/sim/chance.js'
import { deadlineMs } from '../../support/deadline.js'
import { lack } from '../../support/lack.js'
import type { MemberOrder, MemberState } from '../network/member.js'
import { Network, probe } from '../network/network.js'

const machine = await probe()
const skip = lack('missing' in machine ? machine.missing : null)

const rounds = Number(process.env['ROUNDS'] ?? 1)
const seed = Number(process.env['SEED'] ?? 1)
const hosts = Array.from({ length: 30 }, (_, i) => `h${String(i).padStart(2, '0')}`)
const key = 'a key that nobody can guess'

test('stays one network and counts exactly when hosts that know one address are cut apart and killed', { skip }, async (t) => {
  t.comment(`SEED=${seed}`)
  const chance = new Chance(seed)
  const network = await Network.open(new Map(hosts.map((host) => [host, null])), 'none')
  const running = new Map<string, ChildProcess>()
  const crash = new AbortController()
  setMaxListeners(hosts.length, crash.signal)
  t.teardown(async () => {
    for (const child of running.values()) child.kill('SIGKILL')
    await network.close()
  })
  const start = (host: string, known: string): void => {
    const connect = host === known ? [] : `tcp://${network.addressOf(known)}:4000`
    const child = network.start(host, 'member', { host, key, listen: 'tcp://0.0.0.0:4000', connect })
    running.set(
      host,
      child.on('exit', (code) => {
        if (code !== null) crash.abort(`${host} exited with ${code}`)
      })
    )
  }
  const order = async (host: string, what: MemberOrder = {}): Promise<MemberState> => {
    const child = running.get(host) as ChildProcess
    child.send(what)
    return (await once(child, 'message', crash) as [MemberState])[0]
  }
  const add = (some: readonly string[]): Promise<unknown> => Promise.all(some.map((host) => order(host, { add: 1 })))
  /** Waits until each of these hosts hears exactly these hosts, doubts exactly `missing`, and holds `total`. */
  const agree = async (what: string, some: readonly string[], total: number, missing: readonly string[] = []): Promise<void> => {
    const wanted = { total, there: some.toSorted(), doubts: missing.toSorted() }
    const startedAt = Date.now()
    const firstOther = async (): Promise<MemberState | undefined> => {
      for (const host of some) {
        const state = await order(host)
        if (!isDeepStrictEqual(state, wanted)) return state
      }
      return undefined
    }
    let other = await firstOther()
    for (; other !== undefined && Date.now() < startedAt + deadlineMs; other = await firstOther()) await wait(200)
    t.deepEqual(other ?? wanted, wanted, `${what}, after ${Date.now() - startedAt} ms`)
  }

  let [known = ''] = hosts
  let total = hosts.length
  for (const host of hosts) start(host, known)
  await add(hosts)
  await agree('all have joined by one address', hosts, total)
  for (let round = 0; round < rounds; round += 1) {
    const others = chance.shuffled(hosts).filter((host) => host !== known)
    const [dead, left, right] = [[known, ...others.slice(0, 9)], others.slice(9, 19), others.slice(19)]
    const living = [...left, ...right]
    network.split(...left)
    for (const host of dead) running.get(host)?.kill('SIGKILL')
    await add(living)
    await Promise.all([
      agree('one side stays together, and misses all others', left, total + left.length, [...dead, ...right]),
      agree('the other side does the same', right, total + right.length, [...dead, ...left])
    ])
    total += living.length
    network.heal()
    await agree('the sides are one network again, without the host whose address they knew', living, total, dead)
    known = left[0] ?? ''
    await order(known, { remove: dead })
    await agree('the living are coherent once the dead are removed', living, total)
    if (round + 1 === rounds) break
    for (const host of dead) start(host, known)
    await agree('the killed hosts are back, without memory', hosts, total)
  }
})
