/**
 * Runs example/fleet of 0.5.0, which users have copied, with today's package. Its servers keep their
 * shards in folders, and hand them over by streams with the option `whole`.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Test } from 'tape'
import { lack } from '../../support/lack.js'
import { scratchFolder } from '../../support/scratch.js'
import { Fleet, key, queryOf, root, skip as noProxy, type Server } from './fleet.js'

const archive = spawnSync('git', ['archive', '76a6811f:example/fleet'], { cwd: root })

export const skip = noProxy || lack(archive.status === 0 ? null : 'the history here does not have 0.5.0')

export class ShardedFleet {
  private constructor(readonly fleet: Fleet, private readonly shardOf: (room: string) => number) {}

  static async create(t: Test, listed: Server[]): Promise<ShardedFleet> {
    const example = scratchFolder()
    execFileSync('tar', ['-xf', '-'], { cwd: example, input: archive.stdout })
    const { shardOf } = await import(pathToFileURL(join(example, 'shards.js')).href) as { shardOf: (room: string) => number }
    return new ShardedFleet(await Fleet.create(t, example, { CHECK_MS: '700' }, listed), shardOf)
  }

  start(name: Server): Promise<void> {
    const { ports } = this.fleet
    return this.fleet.start(name, [name, `127.0.0.1:${ports[name]}`, `http://127.0.0.1:${ports.proxy}`])
  }

  readonly addressOf = (team: string): string => `${this.fleet.front}/shard/${this.shardOf(team)}?${queryOf(team)}`

  /** The server to which the proxy sends a room or team; null if none answers. */
  async ownerOf(room: string): Promise<Server | null> {
    const answer = await this.fleet.get('proxy', `/shard/${this.shardOf(room)}`, { authorization: `Bearer ${key}` })
    return answer?.status === 200 ? (JSON.parse(answer.text) as { owner: Server }).owner : null
  }

  /** The rooms that have a file at a server, sorted. */
  roomsOn(name: Server): string[] {
    const files = readdirSync(join(this.fleet.folder, 'data', name), { recursive: true, encoding: 'utf8' })
    return files.flatMap((file) => /room-(.*)\.journal$/.exec(file)?.[1] ?? []).map(decodeURIComponent).sort()
  }
}
