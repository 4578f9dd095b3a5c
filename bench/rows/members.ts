/**
 * Measures one pub with 100,000 groups and 10,000 connected members behind HAProxy, through a kill.
 * The pub is the built program, with `--trust-proxy` and its default limits.
 */
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { AdmissionFile } from '../../addons/admission/file.js'
import { recordOf, type RoomEntry } from '../../addons/admission/ledger.js'
import { createSecret, openGroup } from '../../addons/entries/private.js'
import type { Bench } from '../bench.js'
import { programAt } from '../broker.js'
import { atLeast, plain, type Outcome } from '../figures.js'
import { inFolder } from '../folder.js'
import type { Host } from '../host.js'
import { freePort } from '../loopback.js'
import type { Deeds as CrowdDeeds } from '../processes/members.js'
import type { Deeds as PubDeeds } from '../processes/watched-program.js'
import { program } from '../server.js'

type Key = { room: string; ticket: string }

const parts = {
  connected: 'members connected after the kill',
  join: 'ms of CPU for each member that connects',
  idle: '% of a core while all are idle',
  memory: 'resident memory, MB',
  back: 'all have a new write after kill -9, s',
  backCpu: 'CPU of the pub until then, s'
}

const groupSize = 5
const proxyAddress = '127.0.0.2'

/** Each crowd has its own HAProxy, which needs two descriptors for a member. */
const crowdCount = 2
const joinedAtOnce = 100
const deadlineMs = 600_000

export async function members(bench: Bench): Promise<Outcome> {
  const head = { row: 'members', title: 'one pub serves 10,000 members behind HAProxy' }
  if (programAt('haproxy') === null || process.platform !== 'linux') {
    bench.remarks.push('nothing was measured: the row needs Linux and HAProxy')
    return { ...head, figures: [], verdicts: [], notes: [] }
  }
  const count = bench.size(10_000, 1_000)
  const { figures, notes } = await bench.interleaved(['pub'], '', () =>
    inFolder(async (folder) => {
      const site = new Site(bench, folder, await freePort(), await freePort())
      try {
        return await measure(site, count)
      } finally {
        await site.end()
      }
    }))
  const verdicts = plain(parts.connected, figures.get(`pub: ${parts.connected}`), atLeast(count))
  return { ...head, figures: [...figures.values()], notes, verdicts }
}

async function measure(site: Site, count: number): Promise<Record<string, number>> {
  const secrets = await Promise.all(Array.from({ length: count / groupSize }, createSecret))
  await site.admit(await Promise.all(secrets.map((secret) => openGroup(secret))))
  await site.admit(Array.from({ length: 10 * count - secrets.length }, unusedKey))
  const first = await site.startPub()
  const started = await first.do('usage')
  const crowds = await startCrowds(site, secrets.flatMap((secret) => Array<string>(groupSize).fill(secret)))
  const joined = await first.do('usage')
  await exchange(crowds, 1)
  const written = await first.do('usage')
  const idleMs = site.bench.size(15_000, 5_000)
  await setTimeout(idleMs)
  const rested = await first.do('usage')

  const killedAt = performance.now()
  await first.end()
  const second = await site.startPub()
  await exchange(crowds, 2)
  const backMs = performance.now() - killedAt
  const returned = await second.do('usage')
  const connected = await site.metric('peers')
  return {
    [parts.connected]: connected,
    [parts.join]: (joined.cpuMs - started.cpuMs) / count,
    [parts.idle]: 100 * (rested.cpuMs - written.cpuMs) / idleMs,
    [parts.memory]: rested.residentMb,
    [parts.back]: backMs / 1_000,
    [parts.backCpu]: returned.cpuMs / 1_000
  }
}

/** `secrets` has one entry for each member. */
function startCrowds(site: Site, secrets: string[]): Promise<Host<CrowdDeeds>[]> {
  return Promise.all(Array.from({ length: crowdCount }, async (_, index) => {
    const address = await site.startProxy(secrets.length / crowdCount)
    const crowd = await site.bench.fork<CrowdDeeds>('members', `crowd${index}`)
    crowd.deadlineMs = deadlineMs
    for (let from = index * joinedAtOnce; from < secrets.length; from += crowdCount * joinedAtOnce)
      await crowd.do('join', from, secrets.slice(from, from + joinedAtOnce), address)
    return crowd
  }))
}

/** Resolves when each member has read a new write of its group. */
async function exchange(crowds: Host<CrowdDeeds>[], round: number): Promise<void> {
  await Promise.all(crowds.map((crowd) => crowd.do('write', groupSize)))
  await Promise.all(crowds.map((crowd) => crowd.do('untilAllRead', round)))
}

function unusedKey(): Key {
  return { room: `group1-${randomBytes(16).toString('base64url')}`, ticket: `ticket1-${randomBytes(32).toString('base64url')}` }
}

/** The pub's folder and ports, and its proxies. */
class Site {
  readonly #ending = new AbortController()
  readonly #admissions: AdmissionFile
  #records = 0
  #pub: Host<PubDeeds> | undefined

  constructor(
    readonly bench: Bench,
    private readonly folder: string,
    private readonly port: number,
    private readonly httpPort: number
  ) {
    this.#admissions = new AdmissionFile(join(folder, 'pub'))
    process.once('exit', () => this.#ending.abort())
  }

  /** Stores many admissions in a record, to save time. Each owner has five groups. */
  async admit(keys: Key[]): Promise<void> {
    const entries = keys.map(({ room, ticket }, i): RoomEntry => {
      return { room, id: room, owner: `owner${Math.floor(i / 5)}`, ticket, state: 'current', next: null, data: 'kept' }
    })
    for (let from = 0; from < entries.length; from += 200) {
      await this.#admissions.append(this.#records, recordOf({ rooms: entries.slice(from, from + 200) }))
      this.#records += 1
    }
  }

  async startPub(): Promise<Host<PubDeeds>> {
    const tickets = join(this.folder, 'tickets')
    writeFileSync(tickets, '')
    const pub = await this.bench.fork<PubDeeds>('watched-program', 'pub')
    this.#pub = pub
    const files = ['--tickets', tickets, '--journal', join(this.folder, 'pub'), '--no-socket']
    const ports = ['--listen', `ws://127.0.0.1:${this.port}`, '--http', String(this.httpPort)]
    await pub.do('run', program, ['host', ...files, ...ports, '--trust-proxy', proxyAddress])
    while (await this.get('ready').catch(() => null) === null) {
      // This rejects if the pub has ended.
      await pub.do('usage')
      await setTimeout(100)
    }
    return pub
  }

  /** Resolves with the address that members dial. */
  async startProxy(count: number): Promise<string> {
    const port = await freePort()
    const file = join(this.folder, `haproxy-${port}.cfg`)
    writeFileSync(
      file,
      `global
  maxconn ${count + 1_000}
listen pub
  mode http
  bind 127.0.0.1:${port}
  option forwardfor
  option abortonclose
  timeout connect 3s
  timeout client 60s
  timeout server 60s
  server a 127.0.0.1:${this.port} source ${proxyAddress}
`
    )
    const { signal } = this.#ending
    spawn(programAt('haproxy') ?? 'haproxy', ['-db', '-q', '-f', file], { stdio: 'inherit', signal }).on('error', () => {})
    return `ws://127.0.0.1:${port}`
  }

  async get(path: string): Promise<string> {
    return (await fetch(`http://127.0.0.1:${this.httpPort}/${path}`)).text()
  }

  async metric(name: string): Promise<number> {
    return Number(new RegExp(`^pull_gossip_${name}\\{.* (\\d+)$`, 'm').exec(await this.get('metrics'))?.[1])
  }

  /** The pub must end before its folder is removed. */
  async end(): Promise<void> {
    await this.#pub?.end()
    this.#ending.abort()
  }
}
