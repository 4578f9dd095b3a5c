/**
 * Keeps an *image* beside a journal's file: a disposable copy of the host's state at one position of
 * the journal. A start loads the image, and replays only the entries after that position.
 *
 * 1. The journal is the only truth. An image is loaded only if the same code with the same options
 *    wrote it, and the journal's bytes up to its position are unchanged. Otherwise the start is plain.
 * 2. All checks come before the replica is touched, so a plain start is possible until then.
 * 3. The host's state is copied in the turn that builds a complete batch, and the image's key follows
 *    that batch directly. So the image says what the journal says up to the key.
 * 4. A compaction first removes the image, and drops its key. Deleted values leave with it.
 * 5. No failure of an image reaches the store. `debug` hears of each, and the operator of those
 *    that need action.
 * 6. An image must not end a process that would run without it: none is written when memory is short
 *    (memory-check.ts), or after a crash during an image (crash-loop-guard.ts).
 */
import { isGossipError, messageOf, reportable } from '../../../lib/base/errors.js'
import { trace } from '../../common/trace.js'
import { Names, type Name } from '../../../lib/protocol/log/names.js'
import type { Each, Logging } from '../../../lib/protocol/persistence/journal.js'
import type { Sorter } from '../../../lib/protocol/persistence/sorted-keys-interface.js'
import type { JournalWriter } from '../../../lib/protocol/persistence/writer.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import type { Appender } from '../file/appender.js'
import { journalName, type Disk } from '../file/disk.js'
import type { ImageDraft, Images, Tail } from '../file/image-keeper-interface.js'
import { watched } from '../file/read-records.js'
import type { Bytes } from '../file/records.js'
import { decodeOthers } from './bodies.js'
import { crashedName, reviewCrashes, whyOff } from './crash-loop-guard.js'
import { DraftWriter, removeQuietly } from './draft-writer.js'
import type { Scope } from './encode-keys.js'
import { crcOfRange, hasSerializer, imageName, ImageReader, partName, type Content, type Tie } from './image-file.js'
import { loadImage } from './load.js'
import { memoryAdvice, whyShort, type Memory } from './memory-check.js'
import type { Extent, Schedule } from './schedule.js'
import type { StartupShortcuts } from './startup-shortcuts.js'
import { copyState } from './state-copy.js'

/** The free space is checked again after so many bytes were appended. */
const spaceCheckBytes = 1 << 18

export type ImageKeeperOptions = {
  /** The option `image`. */
  isOn: boolean
  /** Identifies the running code; null if that is unknown. */
  build: string | null
  schedule: Schedule
  /** Measures the process. Default: there is always enough. */
  memory?: () => Memory
  /** Called once for each cause that the operator can remove: a lack of memory or disk space, or crashes. */
  onOff?: (reason: string) => void
}

type Host = { replica: Replica; fingerprint: Pick<Tie, 'build' | 'options'> }

export class ImageKeeper implements Images {
  /** The store's replica; null if it gets no images. `#whyInactive` then has the reason. */
  #host: Host | null = null
  #whyInactive = 'the journal belongs to no single store'
  #logging: Logging = {}
  /** The journal's file; null while it has none. */
  #file: Appender | null = null
  /** The tie of the image in the folder; null if no image fits the journal. */
  #tie: Tie | null = null
  #draft: DraftWriter | null = null
  /** Null unless the host has started from an image. */
  #shortcuts: StartupShortcuts | null = null
  readonly #scopes: Scope[] = []
  /** Whether the next complete batch brings an image. */
  #isAsked = false
  /** Whether the folder may have files of an earlier process that are of no use. */
  #hasLeftovers = true
  /** Why this process writes no image after a crash; null if it may. Known once the leftovers are removed. */
  #whyBarred: string | null = null
  #bytesUntilSpaceCheck = 0
  #isClosing = false
  /** What the operator was told is short. */
  readonly #shortages = new Set<'disk' | 'memory'>()

  constructor(private readonly disk: Disk, private readonly options: ImageKeeperOptions) {
    options.schedule.onWake = () => this.#review()
  }

  get isActive(): boolean {
    return this.#host !== null
  }

  attach(replica: Replica, logging: Logging): void {
    const { isOn, build, schedule } = this.options
    this.#logging = logging
    this.#host = null
    if (!isOn) this.#whyInactive = 'the option image is false'
    else if (build === null) this.#whyInactive = "this code is not the package's build for Node"
    else if (!(replica.log.names instanceof Names)) this.#whyInactive = 'the store is from another copy of the package'
    else {
      this.#host = { replica, fingerprint: { build, options: optionsOf(replica) } }
      schedule.rest(null)
    }
  }

  load(journal: Bytes, each: Each, beforeRead: () => void): Tail | null {
    const host = this.#host
    this.#tie = null
    this.#shortcuts = null
    const image = host === null ? this.#whyInactive : this.#read(journal, host, beforeRead)
    if (host === null || typeof image === 'string') {
      this.#trace('starts without an image', image)
      return null
    }
    const { tie, tie: { position }, content } = image
    const eachLater = this.#fill(host.replica, content, each)
    this.#tie = tie
    // The operator may have changed the journal's mode since the image was written.
    this.disk.makeLike?.(imageName, journalName)
    this.#trace('starts from an image', { cells: host.replica.log.size, tailBytes: journal.size - position.wholeBytes })
    return { position, each: eachLater }
  }

  /** The replica cannot go back to a plain start from here. So after a bug, the next start must not try again. */
  #fill(replica: Replica, content: Content, each: Each): Each {
    try {
      const loaded = loadImage(replica, content, each)
      this.#shortcuts = loaded.shortcuts
      return loaded.each
    } catch (error) {
      if (!isGossipError(error)) removeQuietly(this.disk, imageName)
      throw error
    }
  }

  /** Returns the image, or the reason why it cannot be used. Changes nothing. */
  #read(journal: Bytes, host: Host, beforeRead: () => void): { tie: Tie; content: Content } | string {
    const { replica, fingerprint: { build, options } } = host
    try {
      const file = this.disk.reader(imageName)
      if (file === null) return 'there is no image'
      try {
        const reader = new ImageReader(watched(file, beforeRead), journal)
        const { tie } = reader
        if (tie.build !== build) return 'another version wrote it'
        if (tie.options !== options) return 'it was written with other limits, kinds or keys'
        if (tie.crc !== crcOfRange(journal, 0, 0, tie.position.wholeBytes)) return 'the journal is damaged or has changed'
        const content = reader.content()
        for (const piece of content.pieces) if (piece.type === 'cells') decodeOthers(replica, piece)
        return { tie, content }
      } finally {
        file.close()
      }
    } catch (error) {
      return reasonOf(error)
    }
  }

  doubtfulNames(): Name[] | undefined {
    return this.#shortcuts?.doubtfulNames()
  }

  scan(prefix: string, sorter: Sorter): Iterable<Name[]> | undefined {
    const isKnown = this.#scopes.some((one) => one.prefix === prefix && one.sorter.naming.offset === sorter.naming.offset)
    if (!isKnown) this.#scopes.push({ prefix, sorter })
    return this.#shortcuts?.scan(prefix, sorter)
  }

  follow(file: Appender, journal: Bytes): void {
    if (!this.isActive) return
    file.keepCrc(crcOfRange(journal, this.#tie?.crc ?? 0, this.#tie?.position.wholeBytes ?? 0, file.bytes))
    this.#file = file
    // The first wait begins again, because the load may have taken long.
    this.options.schedule.rest(null)
  }

  adopt(file: Appender): void {
    this.#file = file
    // The batch that was asked for may have come during the compaction.
    this.#isAsked = false
    this.#review()
  }

  draft(): ImageDraft | undefined {
    const [host, writer, extent] = [this.#host, this.#writer, this.#extent]
    if (!this.#isAsked || host === null || extent === null || writer?.hasCellCount !== true) return undefined
    const { replica, fingerprint } = host
    this.#isAsked = false
    // This frees the keys of lists that the app has not opened.
    this.#shortcuts = null
    if (!this.#isClosing) this.options.schedule.rest(extent)
    try {
      this.#draft = new DraftWriter(this.disk, {
        kinds: replica,
        fingerprint,
        copyState: () => copyState(replica, writer, this.#scopes),
        whyShort: () => this.#whyShort(null),
        onEnd: (outcome) => this.#endDraft(outcome)
      })
      return this.#draft
    } catch (error) {
      this.#trace('wrote no image', String(reportable(error)))
      return undefined
    }
  }

  #endDraft(outcome: Tie | Error): void {
    const isKept = !(outcome instanceof Error) && this.#draft?.isCurrent === true
    this.#draft = null
    if (isKept) {
      this.#tie = outcome
      removeQuietly(this.disk, crashedName)
    }
    if (outcome instanceof Error) this.#trace('wrote no image', outcome.message)
    else this.#trace('wrote an image', { journalBytes: outcome.position.wholeBytes })
    this.#review()
  }

  makeSpace(bytes: number): void {
    this.#removeLeftovers()
    this.#bytesUntilSpaceCheck -= bytes
    if (this.#bytesUntilSpaceCheck > 0 || (this.#tie === null && this.#draft === null)) return
    this.#bytesUntilSpaceCheck = spaceCheckBytes
    if (this.#hasSpace((this.#file?.bytes ?? 0) + bytes + spaceCheckBytes)) return
    this.discard('the disk is nearly full')
  }

  /** This waits for the first write, because a store that refuses the journal must change nothing. */
  #removeLeftovers(): void {
    if (!this.#hasLeftovers) return
    this.#hasLeftovers = false
    if (this.isActive) this.#whyBarred = reviewCrashes(this.disk)
    if (this.#whyBarred === whyOff) this.options.onOff?.(whyOff)
    removeQuietly(this.disk, partName)
    if (this.#tie === null) removeQuietly(this.disk, imageName)
  }

  afterWrite(error: Error | null): void {
    // The batch has failed, or went to a new file, so the draft's key was not stored.
    if (this.#draft?.writing === null) {
      this.#draft.drop()
      this.#draft = null
    }
    // The disk may be full, and the retry can use the image's space.
    if (isGossipError(error) && error.code === 'ERR_DISK') this.discard('a write has failed')
    else this.#review()
  }

  discard(reason: string): void {
    this.#removeLeftovers()
    if (this.#tie !== null) this.#trace('removes its image', reason)
    this.#tie = null
    this.#isAsked = false
    this.#draft?.giveUp(reason)
    for (const name of [imageName, partName]) removeQuietly(this.disk, name)
  }

  askAtClose(): boolean {
    if (this.#isClosing) return false
    const { schedule } = this.options
    const extent = this.#extent
    this.#isClosing = true
    this.#isAsked = false
    schedule.stop()
    if (extent !== null && this.#draft === null && schedule.isDueAtClose(extent)) this.#ask(extent)
    return this.#isAsked
  }

  async close(): Promise<void> {
    const { schedule } = this.options
    const extent = this.#extent
    this.#isClosing = true
    schedule.stop()
    if (extent === null || !schedule.canCloseWait(extent)) this.#draft?.giveUp('the store is closing')
    await this.#draft?.writing
  }

  /** Asks for an image if one is due. */
  #review(): void {
    if (this.#isAsked || this.#isClosing || this.#draft !== null) return
    const extent = this.#extent
    if (extent !== null && this.options.schedule.isDue(extent)) this.#ask(extent)
  }

  #ask(extent: Extent): void {
    const writer = this.#writer
    if (writer === null || writer.failure !== null) return
    this.#removeLeftovers()
    const reason = this.#whyNotNow(extent)
    if (reason !== null) {
      this.#trace('wrote no image', reason)
      if (!this.#isClosing) this.options.schedule.rest(extent)
      return
    }
    this.#isAsked = true
    // This makes the writer build a batch, even if the host is idle.
    writer.keepOwner()
  }

  #whyNotNow(extent: Extent): string | null {
    if (this.#whyBarred !== null) return this.#whyBarred
    if (!hasSerializer()) return 'this runtime lacks v8.Serializer'
    // A compaction must still fit beside the image.
    const bytes = 2 * extent.bytes + 2 * spaceCheckBytes
    if (this.#hasSpace(bytes)) return this.#whyShort(extent)
    const reason = 'the disk is nearly full'
    this.#warnOnce('disk', `${reason}. Keep ${Math.ceil(bytes / 2 ** 20)} MB free`)
    return reason
  }

  #whyShort(extent: Extent | null): string | null {
    try {
      const memory = this.options.memory?.()
      const reason = memory === undefined ? null : whyShort(memory, extent)
      if (reason !== null) this.#warnOnce('memory', `${reason}. ${memoryAdvice}`)
      return reason
    } catch (error) {
      // On Linux this reads files, which fails when connections use all descriptors.
      return `the memory cannot be measured: ${reasonOf(error)}`
    }
  }

  #warnOnce(shortage: 'disk' | 'memory', text: string): void {
    if (this.#shortages.has(shortage)) return
    this.#shortages.add(shortage)
    this.options.onOff?.(text)
  }

  get #writer(): JournalWriter | null {
    return this.#host?.replica.writer ?? null
  }

  get #extent(): Extent | null {
    const [file, writer] = [this.#file, this.#writer]
    if (file === null || writer === null) return null
    return { entries: writer.size, tail: file.puts - (this.#tie?.position.puts ?? 0), bytes: file.bytes }
  }

  #hasSpace(bytes: number): boolean {
    return (this.disk.free?.() ?? Infinity) >= bytes
  }

  #trace(step: string, detail: unknown): void {
    trace({ host: this.#logging.host, debug: this.#logging.debug ?? undefined }, step, detail)
  }
}

/** Says why an image is not used, after reading it has thrown. */
function reasonOf(error: unknown): string {
  // A failed read speaks of the journal, and has the system's error as its cause.
  const failure = isGossipError(error) ? error.cause ?? error : error
  if (!(failure instanceof Error)) return messageOf(failure)
  return 'syscall' in failure ? `it cannot be read: ${failure.message}` : failure.message
}

/** The options that decide how the bodies of an image are decoded and weighed, and which seals it holds. */
function optionsOf(replica: Replica): string {
  const { limits, signing } = replica
  return JSON.stringify([process.arch, Object.entries(limits).map(String), signing?.identity])
}
