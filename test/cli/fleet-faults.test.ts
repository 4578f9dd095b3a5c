/**
 * A day of three replicas behind one address, as a fleet has it: rolling updates, kills of one host and of all, lost and silent links, and a log whose
 * reader is restarted. All come to the exact count of what was written, also just before a host was killed. One of them is in a container.
 *
 *     ROUNDS=96 SEED=1 node --import tsx test/cli/fleet-faults.test.ts        something every quarter of an hour
 */
import { chmodSync, chownSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { Chance } from '../../addons/sim/chance.js'
import { scratchFolder } from '../support/scratch.js'
import { env } from '../support/built.js'
import { container, freePorts, noContainer, Replica, Service, uid } from '../support/fleet.js'
import { lack } from '../support/lack.js'
import { PipeReader } from '../support/pipe.js'
import { host, until } from '../support/processes.js'
import { seed } from '../support/seed.js'

const rounds = Number(process.env['ROUNDS'] ?? 10)

/** A replica with a journal in a folder of its own. */
function replicaOf(
  t: Test,
  name: string,
  around: readonly string[],
  data: string,
  [tcp = 0, http = 0]: readonly number[],
  uri: string
): Replica {
  mkdirSync(data)
  if (around === container) chownSync(data, uid, uid)
  return new Replica(t, name, [...around, ...(around === container ? [data] : []), ...host, name], {
    ...env,
    PULL_GOSSIP_HTTP: String(http),
    PULL_GOSSIP_HTTP_WRITE: '1',
    PULL_GOSSIP_LISTEN: `tcp://127.0.0.1:${tcp}`,
    PULL_GOSSIP_CONNECT: uri,
    PULL_GOSSIP_JOURNAL: join(data, 'journal'),
    PULL_GOSSIP_PING_MS: '500'
  })
}

/** A folder through which the user of the container can pass. */
function openFolder(): string {
  const folder = scratchFolder()
  chmodSync(folder, 0o711)
  return folder
}

test(
  'a host is the first process of a container, on a read-only disk, for a user without a name',
  { skip: lack(noContainer) },
  async (t) => {
    const ports = await freePorts(2)
    const alone = replicaOf(t, 'alone', container, join(openFolder(), 'alone'), ports, `tcp://127.0.0.1:${ports[0]}`)
    await alone.start()
    const status = readFileSync(`/proc/${alone.pid}/status`, 'utf8')
    t.ok(new RegExp(`^Uid:\\s+${uid}\\s[^]*^NSpid:.*\\s1$`, 'm').test(status), 'the user and the number of its process')
    t.ok(/^\S+ \S+ \S+ \S+ \/ ro\b/m.test(readFileSync(`/proc/${alone.pid}/mountinfo`, 'utf8')), 'its disk')
    await alone.add(5)
    t.equal(await alone.count(), 5)
    t.equal(await alone.end('SIGTERM'), 0)
  }
)

test(`three replicas behind one address count exactly through ${rounds} updates, kills, lost links and restarts of a log's reader`, async (t) => {
  const chance = new Chance(seed)
  const folder = openFolder()
  const ports = await freePorts(6)
  const service = await Service.open(t, ports.slice(0, 3), chance)
  const log = new PipeReader(t, join(folder, 'log'))
  const around = [noContainer === null ? container : [], ['sh', '-c', 'exec "$@" > "$0"', log.path], []]
  const replicas = around.map((one, i) =>
    replicaOf(t, `r${i}`, one, join(folder, `r${i}`), [ports[i] ?? 0, ports[i + 3] ?? 0], service.uri)
  )
  let total = 0

  /** Writes to some of them. */
  const write = async (to: readonly Replica[]): Promise<void> => {
    for (let i = 0; i < 20; i += 1) {
      const count = chance.whole(1, 9)
      await chance.pick(to).add(count)
      total += count
    }
  }
  /** Waits until all have the exact count; asserts it. */
  const agree = async (when: string): Promise<void> => {
    let counts: number[] = []
    await until('all agree', async () => {
      counts = await Promise.all(replicas.map((replica) => replica.count()))
      return counts.every((count) => count === total) ? true : null
    }).catch(() => null)
    t.deepEqual(counts, [total, total, total], `${when}: all count ${total}, SEED=${seed}`)
  }
  /** Ends one, which was written to until then, and starts it again, while others are written to. */
  const restart = async (replica: Replica, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> => {
    await write([replica])
    const again = async (): Promise<void> => {
      const code = await replica.end(signal)
      if (signal === 'SIGTERM') t.equal(code, 0, `${replica.name} ends`)
      await replica.start()
    }
    await Promise.all([again(), write(replicas.filter((one) => one !== replica))])
  }

  /** Kills all at once. From then on they have found each other by the service, and not yet by the addresses that they tell. */
  const killAll = async (): Promise<void> => {
    await write(replicas)
    await Promise.all(replicas.map((replica) => replica.end('SIGKILL')))
    await Promise.all(replicas.map((replica) => replica.start()))
    await agree('all killed')
    // If each journal had all writes, the counts agree before there is a link.
    await Promise.all(replicas.map((replica) => replica.coherent()))
  }

  const happenings: readonly ((round: number) => Promise<void>)[] = [
    async function update() {
      for (const replica of chance.shuffled(replicas)) await restart(replica, 'SIGTERM')
    },
    async function reader() {
      log.close()
      service.cut()
      await write(replicas)
      await agree('without a reader of the log')
      log.open()
    },
    async function kill(round) {
      const victim = replicas[Math.floor(round / happenings.length) % 3]
      if (victim !== undefined) await restart(victim, 'SIGKILL')
    },
    async function cut() {
      await killAll()
      t.ok(service.cut() > 0, 'links are cut')
      await write(replicas)
    },
    async function silence() {
      await killAll()
      t.ok(service.silence() > 0, 'links carry nothing more')
      await write(replicas)
    }
  ]

  await Promise.all(replicas.map((replica) => replica.start()))
  for (let round = 0; round < rounds; round += 1) {
    const happening = happenings[round % happenings.length]
    await happening?.(round)
    await agree(happening?.name ?? '')
    log.read()
  }
  for (const replica of replicas) t.equal(await replica.end('SIGTERM'), 0, `${replica.name} ends`)
  const logs = [log.read(), ...replicas.map((replica) => replica.log)].join('\n')
  t.notOk(/unexpected|\n +at /.test(logs), 'their logs have no unexpected error')
})
