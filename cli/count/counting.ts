/**
 * Counts a log or a stream into a running host, and retries while the host is unavailable.
 */
import { hostname } from 'node:os'
import { basename } from 'node:path'
import type { Readable } from 'node:stream'
import { setTimeout as wait } from 'node:timers/promises'
import type { HostClient } from '../common/host-client.js'
import { exits, Failure, isAway, messageOf } from '../common/exit-codes.js'
import type { Terminal } from '../common/terminal.js'
import { figure } from '../common/text.js'
import { CountBatch, codeOf } from './batch.js'
import { parserOf, type EntryParser, type Plan } from './entry-parsers.js'
import type { Count } from './file-reader.js'
import type { LogPath } from './input.js'
import { LogFiles } from './log-files.js'
import { furthestOf, isOfOtherMachine, listingLog, otherPositions, owningLog, readPosition } from './other-positions.js'
import { filePositionsOf, markOf, type Position } from './position.js'
import { textOf } from './unpack.js'

/** How long an older file must be idle before its last line counts without a line end. */
const idleMs = 2_000
const retryMs = 500
const progressMs = 200
/** A shorter wait for the host is normal at a start, and is not logged. */
const quietWaitMs = 2_000
const oneHostOnly = 'Count a log at one host and under one path at a time.'

export type Host = Pick<HostClient, 'get' | 'post'>

export type Options = {
  plan: Plan
  follow: boolean
  evenSo: boolean
  /** How long to wait for a shrunk log to grow again. Editors and rsync rewrite files. */
  patienceMs: number
  /** Resolves when the log should be polled again, or when counting is aborted. */
  pause: () => Promise<void>
}

export class CountingRun {
  private readonly batch: CountBatch
  private readonly startedAt = performance.now()
  private shownAt = 0
  /** The current wait for the host, and the reason that was last logged. */
  private waiting: { since: number; why: string | null } | null = null

  constructor(
    private readonly client: Host,
    private readonly terminal: Pick<Terminal, 'progress' | 'note'>,
    private readonly options: Options,
    private readonly signal: AbortSignal
  ) {
    this.batch = new CountBatch(client)
  }

  /** The lines that the host has accepted. */
  get lines(): number {
    return this.batch.lines
  }

  /** Counts a stream to its end. */
  async stream(input: Readable): Promise<void> {
    const { plan } = this.options
    this.signal.addEventListener('abort', () => input.destroy(), { once: true })
    let hasMark = false
    let parser: EntryParser | undefined
    const onWait = (): void => this.noteWait('it takes no counts')
    const shouldRetry = (error: unknown): boolean => {
      if (codeOf(error) === 'unanswered')
        plan.notes.admit('the host did not answer, so the last lines are sent again, and may count twice.')
      return this.isTemporary(error)
    }
    const send = async (): Promise<boolean> =>
      !plan.notes.lacksField && this.retry(() => this.batch.send(null), shouldRetry, onWait)
    try {
      for await (const chunk of textOf(input, (form) => hasMark = form.startsWith('utf'))) {
        parser ??= parserOf(hasMark ? { ...plan, encoding: undefined } : plan)
        await this.add(parser.take(chunk), send)
        plan.notes.checkField(plan.by, false)
      }
    } catch (error) {
      if (!this.signal.aborted) throw error
    }
    await this.add(parser?.end(true) ?? [], send)
    plan.notes.checkField(plan.by, true)
  }

  /** Counts a log from its stored position. */
  async log(input: LogPath): Promise<void> {
    while (!this.signal.aborted) {
      try {
        return await this.resume(input)
      } catch (error) {
        // The host restarted, or another process counted the same log. The next attempt starts at
        // the position that the host has then.
        if (!isAway(error) && codeOf(error) !== 'position') throw error
        this.batch.discard()
        await this.options.pause()
      }
    }
  }

  private async resume(input: LogPath): Promise<void> {
    const { client, options: { plan } } = this
    const { notes } = plan
    const host = await this.waitForHost()
    this.endWait()
    let stored = await this.storedPositions(input, host)
    if (await isOfOtherMachine(input, stored.own)) stored = await this.storedPositions(input, `${host}@${hostname()}`)
    const { register, own, ofTarget } = stored
    const others = await otherPositions(client, input, register)
    const owner = listingLog(others, input) ??
      await owningLog(client, input, host, { name: plan.prefix, by: plan.by }, own !== null)
    if (owner !== null) {
      notes.refuse(
        `${basename(input.path)} seems to be an older file of ${owner}, so lines may count twice. Count ${owner} alone.`
      )
    }
    const earlier = await furthestOf(others, input, own ?? ofTarget)
    if (earlier !== null) {
      notes.once('elsewhere', `${earlier.who} has counted ${input.path} before; those lines are skipped. ${oneHostOnly}`)
    }
    const start = earlier?.position ?? own ?? ofTarget
    if (start !== null && filePositionsOf(start).some(({ offset }) => offset > 0)) notes.noteField(true)
    const log = new LogFiles(input, plan, start)
    try {
      await this.poll(log, this.senderOf(log, register, own, earlier?.position ?? null))
    } finally {
      await log.close()
    }
    const end = log.position
    if (this.signal.aborted || end === null) return
    // A run that began where this one ended shares no lines with it.
    const rivals = (await otherPositions(client, input, register)).filter(({ position }) => position.continues !== markOf(end))
    const parallel = await furthestOf(rivals, input, start)
    if (parallel !== null)
      notes.admit(`${parallel.who} counted ${input.path} at the same time: lines count twice. ${oneHostOnly}`)
  }

  /** Reads the log's own position, and for a link also the position of its target. */
  private async storedPositions(input: LogPath, host: string) {
    const names = input.registers(host)
    const [own = null, ofTarget = null] = await Promise.all(names.map((name) => readPosition(this.client, name)))
    return { register: names[0], own, ofTarget }
  }

  /** Returns a function that sends the batch with the log's position. */
  private senderOf(log: LogFiles, name: string, stored: Position | null, takenOver: Position | null): () => Promise<void> {
    const origin = takenOver === null ? {} : { continues: markOf(takenOver) }
    let before = stored
    // Without --follow, a full disk or an expired name ends the run. The next run continues.
    const shouldRetry = this.options.follow ? this.isTemporary : isAway
    return async () => {
      const { position } = log
      if (position === null || this.options.plan.notes.lacksField) return
      const after = { ...position, ...origin }
      if (await this.retry(() => this.batch.send({ name, before, after }), shouldRetry, () => this.waitForHost())) before = after
    }
  }

  /** Reads the log to its end: once, or repeatedly with `--follow`. */
  private async poll(log: LogFiles, send: () => Promise<void>): Promise<void> {
    const { plan, follow, patienceMs } = this.options
    const { path } = log.input
    const startedAt = performance.now()
    for (let isScanned = false; !this.signal.aborted; await this.options.pause()) {
      if (isScanned && await log.mayBeCopied()) isScanned = false
      else await this.drain(log, send)
      if (!isScanned || log.isReplaced()) {
        isScanned = await log.scan(patienceMs)
        if (!isScanned && !follow && performance.now() - startedAt > 5 * patienceMs) {
          throw new Failure(`${path} is being rewritten; count it when that is finished.`)
        }
        if (!isScanned) continue
        if (follow && log.isPacked) {
          throw new Failure(`${path} is compressed or in UTF-16 and cannot be followed; count it without --follow.`, exits.usage)
        }
        await this.drain(log, send)
        // An empty log needs a position too, or its first lines could be lost in a rotation.
        await this.add([], send)
      }
      const newest = log.readers.at(-1)
      for (const reader of log.readers) {
        const isRotated = reader !== newest
        if (!follow || (isRotated && performance.now() - reader.activeAt > idleMs)) await this.add(reader.last(isRotated), send)
      }
      if (this.signal.aborted) return
      plan.notes.checkField(plan.by, !follow)
      await log.prune()
      await send()
      if (!follow) return
    }
  }

  private async drain(log: LogFiles, send: () => Promise<void>): Promise<void> {
    for (const reader of log.readers) {
      for (let counts = await reader.next(); counts !== null; counts = this.signal.aborted ? null : await reader.next()) {
        await this.add(counts, send)
      }
    }
  }

  /** Adds counts to the batch, sends it, and shows the progress. */
  private async add(counts: Iterable<Count>, send: () => Promise<unknown>): Promise<void> {
    for (const count of counts) if (this.batch.add(count)) await send()
    await send()
    const now = performance.now()
    if (now - this.shownAt < progressMs) return
    this.shownAt = now
    this.terminal.progress(`${figure(this.lines)} lines, ${figure(Math.round((this.lines * 1_000) / (now - this.startedAt)))}/s`)
  }

  /** Whether the host will accept the batch later. Prints the reason once. */
  private readonly isTemporary = (error: unknown): boolean => {
    const { notes } = this.options.plan
    const code = codeOf(error)
    if (code === 'ERR_DISK') notes.once('disk', 'the host cannot write its journal; waiting until it can.')
    if (code === 'ERR_EXPIRED') notes.once('expired', `${messageOf(error)} Waiting until then.`)
    return code === 'ERR_DISK' || code === 'ERR_EXPIRED' || isAway(error)
  }

  private async retry<T>(request: () => Promise<T>, shouldRetry: (error: unknown) => boolean, onWait: () => unknown): Promise<T> {
    for (;;) {
      try {
        const result = await request()
        this.endWait()
        return result
      } catch (error) {
        if (!shouldRetry(error) || this.signal.aborted) throw error
        await wait(retryMs)
        await onWait()
      }
    }
  }

  /** Returns the host's name when it answers and, without `--even-so`, is coherent. */
  private async waitForHost(): Promise<string> {
    for (const since = performance.now();;) {
      try {
        const { coherent, host } = await this.client.get('/health', [503]) as { coherent: boolean; host: string }
        if (coherent || this.options.evenSo) return host
        this.noteWait('it has not heard from all expected peers; --even-so does not wait', since)
      } catch (error) {
        if (!isAway(error)) throw error
        this.noteWait('it does not answer', since)
      }
      if (this.signal.aborted) throw new Failure('stopped before the host was ready.', Number(process.exitCode ?? 130))
      await wait(retryMs)
    }
  }

  /** Shows why counting waits. Logs each reason of a long wait, since a service has no terminal. */
  private noteWait(why: string, since = performance.now()): void {
    const waiting = this.waiting ??= { since, why: null }
    if (waiting.why === why) return
    if (performance.now() - waiting.since < quietWaitMs) return this.terminal.progress(`waiting for the host: ${why}`)
    waiting.why = why
    this.terminal.note(`count: waiting for the host: ${why}.`)
  }

  private endWait(): void {
    if (typeof this.waiting?.why === 'string') this.terminal.note('count: the host is ready; counting continues.')
    this.waiting = null
  }
}
