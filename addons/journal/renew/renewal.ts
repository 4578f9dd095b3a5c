/**
 * Runs a renewal: merges the journals of a stopped network, and writes their values to a new
 * journal under a new generation (protocol/wire/generation.ts). docs/operations/years.md describes its use.
 */
import { GossipError, isGossipError } from '../../../lib/base/errors.js'
import { hexOf } from '../../../lib/host/core/random-ids.js'
import type { Log } from '../../../lib/protocol/log/log.js'
import { entriesOf } from '../../../lib/protocol/persistence/entries.js'
import type { Source } from '../../../lib/protocol/persistence/journal.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { generationFactor } from '../../../lib/protocol/wire/generation.js'
import { withHome } from '../expand-home.js'
import { remedyOf } from '../error-remedies.js'
import { JournalMerge } from './merge.js'
import { NewStore } from './new-store.js'
import { offlineReplica } from './offline-replicas.js'
import { checkOneNetwork, OldJournal } from './old-journal.js'
import { checkRenewOptions, Progress, type Renewed, type RenewOptions } from './options.js'
import { TargetFolder } from './target-folder.js'

export class Renewal {
  constructor(private readonly options: RenewOptions) {
    checkRenewOptions(options)
  }

  async run(): Promise<Renewed> {
    try {
      const from = [this.options.from].flat().map(withHome)
      const journals = from.map((folder) => new OldJournal(folder))
      checkOneNetwork(journals)
      const to = withHome(this.options.to)
      const target = await TargetFolder.open(to, from)
      return await this.#renew(journals, to, target).catch(async (error: unknown) => {
        await target.abandon()
        throw error
      })
    } catch (error) {
      throw explained(error)
    }
  }

  async #renew(journals: readonly OldJournal[], folder: string, target: TargetFolder): Promise<Renewed> {
    const [first] = journals as [OldJournal]
    const { host = first.host, numbers, limits, now = Date.now, onProgress } = this.options
    const [generation, at] = [this.drawGeneration(), now()]
    const common = { host, numbers, now: () => at }
    const net = journals.find((journal) => journal.net !== undefined)?.net ?? undefined
    const store = new NewStore(offlineReplica({ ...common, limits, net, generation }))
    const { graceMs, skewMsMax } = store.replica.limits
    const merge = new JournalMerge(
      { ...common, limits: { graceMs, skewMsMax }, generation: first.generation ?? undefined },
      onProgress
    )
    const { log } = await merge.of(journals)
    store.fill(log, new Progress(onProgress, { step: 'build', folder, total: log.size }))
    await target.write(this.#sourceOf(store.replica, folder, journals))
    const { copied, replica: { log: { size: cells } } } = store
    return { generation, host, cells, cellsBefore: log.size, copied, otherHosts: otherHostsIn(log, journals) }
  }

  /** The generation is random: two renewals of the same journals would otherwise meet, and double all counts. */
  private drawGeneration(): string {
    const drawn = BigInt(`0x${hexOf(16)}`)
    return `g${(drawn - drawn % generationFactor).toString(16).padStart(16, '0')}`
  }

  #sourceOf(replica: Replica, folder: string, journals: readonly OldJournal[]): Source {
    const size = replica.log.size + replica.lifetimes.size
    const progress = new Progress(this.options.onProgress, { step: 'write', folder, total: size })
    return {
      size,
      *entries() {
        for (const entry of entriesOf(replica)) {
          yield entry
          progress.add()
        }
        // A supervisor may have restarted a host. This is the last moment before the journal counts.
        for (const journal of journals) journal.checkStopped()
      }
    }
  }
}

/** The hosts that have cells in the log, but none of the journals; sorted. */
function otherHostsIn(log: Log, journals: readonly OldJournal[]): string[] {
  const hosts = new Set([...log.everyAuthor()].filter(({ series }) => series.size > 0).map(({ host }) => host))
  for (const { host } of journals) hosts.delete(host)
  return [...hosts].sort()
}

/** Words a system error for a renewal. A journal's own `ERR_DISK` would promise a retry. */
function explained(error: unknown): unknown {
  const cause = isGossipError(error) && error.code === 'ERR_DISK' ? error.cause : error
  if (!(cause instanceof Error && 'syscall' in cause)) return error
  return new GossipError('ERR_DISK', `${cause.message}; nothing was renewed.${remedyOf(cause.message)}`, { cause })
}
