/**
 * Implements `connect` of rooms with the option `takeover`. It dials whenever this tab has the rooms.
 */
import { checkWait, type ReadyOptions } from '../../../lib/base/abort.js'
import { GossipError, reasonIn } from '../../../lib/base/errors.js'
import { warnOfCallback } from '../../../lib/base/warn.js'
import { Published } from '../../common/published.js'
import { Waiters } from '../../../lib/base/wait.js'
import { RoomsConnection, type ConnectionStatus, type ConnectOptions, type RoomsAddress, type StatusHandle } from '../connect.js'
import type { Network } from '../network-interface.js'
import type { Rooms } from '../rooms.js'
import { pageNetwork } from './network.js'

/** Checks an address, and never dials it. */
const noNetwork: Network = {
  diallerOf: (...given) => ({ ...pageNetwork.diallerOf(...given), dial: () => new Promise(() => {}) })
}

export function elsewhereError(): GossipError {
  return new GossipError('ERR_LOCKED', 'another tab has the rooms. This tab takes them back when it is used.')
}

export class TakeoverConnection {
  readonly status: StatusHandle
  private current: RoomsConnection
  private readonly published: Published<ConnectionStatus>
  private readonly waiters: Waiters
  private stopForwarding: (() => void) | undefined
  private isClosed = false

  constructor(
    private rooms: Rooms,
    private readonly address: RoomsAddress,
    private readonly options: ConnectOptions,
    private readonly onClose: () => void
  ) {
    this.current = new RoomsConnection(rooms, rooms.isClosed ? noNetwork : pageNetwork, address, options)
    if (rooms.isClosed) this.current.close()
    this.waiters = new Waiters(rooms.time)
    const { initial } = this.current.status
    const paused = Object.freeze({ ...initial, error: elsewhereError() })
    this.published = new Published(initial, {
      read: () => (this.isPaused ? paused : this.current.status.value),
      onError: (thrown) => this.rooms.report('error', thrown, null),
      onSubscribers: () => this.forward()
    })
    this.status = this.published.handle
  }

  async ready(options: ReadyOptions = {}): Promise<void> {
    checkWait(options, 'ready')
    const { signal } = options
    const { time } = this.rooms
    const endAt = time.now() + (options.timeoutMs ?? Infinity)
    const leftMs = (): number | undefined => (endAt === Infinity ? undefined : Math.max(1, Math.ceil(endAt - time.now())))
    const onTimeout = (): never => {
      const cause = elsewhereError()
      const problem = `the rooms were not in sync within ${options.timeoutMs} ms.`
      throw new GossipError('ERR_TIMEOUT', `${problem} The reason: ${reasonIn(cause)}`, { cause })
    }
    for (;;) {
      await this.waiters.waitUntil(() => !this.isPaused, { timeoutMs: leftMs(), signal, onTimeout })
      const { rooms, current } = this
      try {
        return await current.ready({ timeoutMs: leftMs(), signal })
      } catch (error) {
        if (this.isClosed || !rooms.isClosed) throw error
      }
    }
  }

  close(): void {
    warnOfCallback('close', arguments)
    this.current.close()
    this.stop()
  }

  /** Ends for good, but leaves an open stream to the rooms, which send their last writes when they close. */
  stop(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.onClose()
    this.tell()
    this.published.cleanups.close()
  }

  /** Call it when the tab has lost its rooms, or has new ones. */
  follow(rooms: Rooms): void {
    if (rooms !== this.rooms) {
      this.rooms = rooms
      this.current = rooms.connect(this.address, this.options)
      this.forward()
    }
    this.tell()
  }

  private get isPaused(): boolean {
    return this.rooms.isClosed && !this.isClosed
  }

  /** Subscribes only for subscribers, because a connection without any warns of failed dials. */
  private forward(): void {
    this.stopForwarding?.()
    this.stopForwarding = this.published.hasSubscribers ? this.current.status.subscribe(() => this.tell()) : undefined
  }

  private tell(): void {
    this.waiters.review()
    this.published.tell()
  }
}
