/**
 * Collects counts, and sends them to the host together with the position after them.
 */
import { batchNamesMax, requestBytesMax } from '../common/limits.js'
import type { HostClient } from '../common/host-client.js'
import { Failure } from '../common/exit-codes.js'
import type { Count } from './file-reader.js'
import type { Position } from './position.js'

/** Half of a request. The other half is reserved for the position. */
const batchBytesMax = requestBytesMax / 2

/** A batch without a position counts twice if it is repeated. So it waits this much longer for a host that stalls. */
const stallMs = 600_000

export class CountBatch {
  /** The number of lines in all batches that the host has accepted. */
  lines = 0
  private readonly counts = new Map<string, number>()
  private bytes = 0

  constructor(private readonly client: Pick<HostClient, 'post'>) {}

  /** Adds a count. Returns whether the batch is full. */
  add({ name, instead = null }: Count): boolean {
    if (name !== null) this.change(name, 1)
    if (instead !== null) this.change(instead, -1)
    return this.counts.size >= batchNamesMax - 1 || this.bytes >= batchBytesMax
  }

  /** Returns whether a request was sent. A position that has moved is sent without counts too. */
  async send(position: { name: string; before: Position | null; after: Position } | null): Promise<boolean> {
    const counts = [...this.counts].filter(([, by]) => by !== 0)
    const isSent = counts.length > 0 || JSON.stringify(position?.before) !== JSON.stringify(position?.after)
    if (isSent) {
      await this.client.post('/batch', { counts, position }, position === null ? stallMs : 0).catch((error: unknown) => {
        // "written": the host has the batch, and adds it to its journal as soon as it can.
        if (codeOf(error) !== 'written') throw error
      })
    }
    for (const [, by] of counts) this.lines += by
    this.discard()
    return isSent
  }

  /** Discards the counts that the host has not accepted. */
  discard(): void {
    this.counts.clear()
    this.bytes = 0
  }

  private change(name: string, by: number): void {
    const before = this.counts.get(name)
    if (before === undefined) this.bytes += Buffer.byteLength(JSON.stringify(name)) + 20
    this.counts.set(name, (before ?? 0) + by)
  }
}

/** The error code in the host's answer, or an empty string. */
export function codeOf(error: unknown): string {
  return error instanceof Failure ? error.code : ''
}
