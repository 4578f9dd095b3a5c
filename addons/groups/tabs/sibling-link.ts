/**
 * Syncs the rooms of two visible tabs, over a channel that only these two hear.
 */
import { parseJson } from '../../../lib/base/parse-json.js'
import { ignore, type Source, type SourceCallback } from '../../../lib/base/pull.js'
import { pump } from '../../../lib/base/pump.js'
import type { RoomsPeer } from '../../rooms/port/peer.js'
import type { RoomsStream } from '../../rooms/port/port.js'
import type { GroupsContext } from '../context.js'
import type { TabChannel } from '../device.js'
import type { HeldJournal } from './held-journal.js'

/** The last text of a link. All others are frames. */
const bye = ''

export class SiblingLink {
  isEnded = false
  /** Null until both tabs listen. */
  peer: RoomsPeer | null = null
  #stream: RoomsStream | null = null
  readonly #channel: TabChannel
  readonly #inbox: unknown[] = []
  #openRead: SourceCallback<unknown> | null = null

  constructor(private readonly context: GroupsContext, private readonly journal: HeldJournal, name: string) {
    // Frames wait for pending reads of the catalog, so that this tab knows of a move before it gets later writes.
    this.#channel = context.device.channel(name, (text) => {
      void context.catalog.idle().then(() => (text === bye ? this.end() : this.#receive(parseJson(text))))
    })
  }

  /** The called tab begins. The caller follows at the first frame. */
  begin(): void {
    const { port, isReady, isClosed } = this.journal
    if (isClosed) return this.end()
    const stream = port.createLocalStream({ want: isReady, allow: isReady, onEnd: () => this.end() })
    this.#stream = stream
    this.peer = port.watchPeer(stream, this.context.reviewSoon)
    stream.sink(this.#incoming)
    pump(stream.source, () => this.isEnded, (frame, next) => {
      if (!this.isEnded) this.#channel.post(JSON.stringify(frame))
      next()
    }, ignore)
  }

  end(): void {
    if (this.isEnded) return
    this.isEnded = true
    this.#channel.post(bye)
    this.#channel.close()
    this.#stream?.source(true, ignore)
    this.context.reviewIn(0)
  }

  #receive(frame: unknown): void {
    if (this.isEnded) return
    if (this.#stream === null) this.begin()
    const cb = this.#openRead
    this.#openRead = null
    if (cb === null) this.#inbox.push(frame)
    else cb(null, frame)
  }

  readonly #incoming: Source<unknown> = (abort, cb) => {
    if (abort) cb(abort)
    else if (this.#inbox.length > 0) cb(null, this.#inbox.shift())
    else this.#openRead = cb
  }
}
