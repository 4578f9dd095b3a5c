/**
 * Implements the public calls of a device's private groups. See docs/addons/private-groups.md.
 */
import { asyncDispose } from '../../lib/base/dispose.js'
import { checkWait, type Ending } from '../../lib/base/abort.js'
import { Emitter } from '../../lib/base/emitter.js'
import { printedAs } from '../../lib/base/inspectable.js'
import { EventNameCheck } from '../../lib/base/event-name-check.js'
import { GossipError, isGossipError, messageOf, misuse } from '../../lib/base/errors.js'
import { checkOptions, flag, span } from '../../lib/base/option-rules.js'
import { ignore } from '../../lib/base/pull.js'
import type { Schema } from '../../lib/base/schema.js'
import { realTime } from '../../lib/base/time.js'
import { warn, WarningPace, warnOfCallback } from '../../lib/base/warn.js'
import type { ClockAlarm } from '../../lib/host/core/events.js'
import type { Filling } from '../../lib/host/core/history-watch.js'
import type { Store } from '../../lib/host/store/store.js'
import { createSecret } from '../private/secret.js'
import type { ConnectionStatus } from '../rooms/connect.js'
import type { RoomsStreamOptions } from '../rooms/options.js'
import type { RoomsStream } from '../rooms/port/port.js'
import type { OpenRoom } from '../rooms/rooms.js'
import { checkSpace, groupIn } from './catalog.js'
import { newGroup } from './group-row.js'
import { groupsClosed } from './context.js'
import { copyGroup } from './copy-group.js'
import type { Device } from './device.js'
import { join } from './join-group.js'
import { invitationOf, linkOf, readLink } from './invitation.js'
import { PublishedByContent, listed, type GroupsHandle, type ListedGroup } from './published-list.js'
import { replaceRoom } from './move-group.js'
import { openStore } from './open-group.js'
import { timeoutMsDefault, type GroupsOptions, type PubCallOptions, type RemovalOptions } from './options.js'
import { standingOf } from './pub/pub-link.js'
import { untilReady } from './readiness.js'
import { GroupRemoval } from './group-removal.js'
import { Tab } from './tab.js'

/** The events of groups. In every listener, `this` is the groups. */
export type GroupsEvents = {
  /** Work in the background has failed, and is repeated. `id` is null if the error is about no single group. */
  error: [error: unknown, id: string | null]
  /** The stores of a group were closed, because it has moved or another tab has taken over. Open it again. */
  reopen: [id: string]
  /** Like `filling` of a store: the group nears its bound at the pub, or on this device. */
  filling: [alarm: Filling, id: string]
  /** Like `clock` of a store: this device's clock differs from the pub's. Emitted once for all groups. */
  clock: [alarm: ClockAlarm]
  /** The groups were closed, or erased by any tab. */
  close: []
}

/** A loss is reported only once, so that of one group must not hide that of another. */
const causeOf = ({ code }: GossipError, id: string | null): string => (code === 'ERR_LOST' ? `${code} ${id}` : code)

const groupsEvents = /* @__PURE__ */ new EventNameCheck<GroupsEvents, { readonly pace: WarningPace }>(
  'groups',
  {
    reopen: 'news',
    filling: (_, { message }, id) => warn(`the group ${id}: ${message}`),
    clock: (_, { message }) => warn(message),
    close: 'news',
    // A pub or a member can cause some errors at will.
    error: ({ pace }, error, id) => {
      const text = `${id === null ? 'groups' : `the group ${id}`}: ${messageOf(error)}`
      if (pace.take(isGossipError(error) ? causeOf(error, id) : 'thrown')) warn(text)
    }
  },
  'To follow the groups or the connection, subscribe to groups.list or groups.status.'
)

/** The options of `groups.createStream`. */
export type GroupsStreamOptions = Pick<RoomsStreamOptions, 'id' | 'onEnd'>

const unconnected: ConnectionStatus = { connected: false, synced: false, error: null }

type Parts = {
  list: PublishedByContent<readonly ListedGroup[]>
  status: PublishedByContent<ConnectionStatus>
  /** Null on a server that only renders pages. */
  running: { tab: Tab; removal: GroupRemoval } | null
}

/** The private groups of a device. Create them with `createGroups`. */
export class Groups<S extends Schema = Schema> extends Emitter<GroupsEvents> {
  /** @internal */
  protected override readonly eventNames = groupsEvents
  /** The groups of this device, oldest first, each with its link and its state. */
  readonly list: GroupsHandle<readonly ListedGroup[]>
  /** The state of the connection to the pub. `synced` means that each group is saved or gone. */
  readonly status: GroupsHandle<ConnectionStatus>
  /** @internal */
  readonly pace: WarningPace
  /** A function, so that neither a log nor a framework's proxy reaches them. */
  private readonly parts: () => Parts
  private lastClockMessage = ''
  private closing: Promise<void> | null = null

  /** @internal */
  constructor(device: Device | null, given: GroupsOptions) {
    super()
    this.pace = new WarningPace(given.time ?? realTime)
    const onError = (error: unknown): void => this.reportError(error)
    const tab = device && new Tab(device, given, {
      publish: () => this.publish(),
      interrupted: (id) => {
        if (this.closing === null) this.emit('reopen', id)
      },
      erased: () => void this.closeErased(device).catch(ignore),
      clock: (alarm) => this.reportClock(alarm),
      filling: (alarm, id) => this.emit('filling', alarm, id),
      report: (error, id) => this.emit('error', error, id),
      isShown: () => parts.status.hasSubscribers || parts.list.hasSubscribers
    })
    const parts: Parts = {
      list: new PublishedByContent<readonly ListedGroup[]>([], onError),
      status: new PublishedByContent(unconnected, onError),
      running: tab && { tab, removal: new GroupRemoval(tab) }
    }
    this.parts = () => parts
    // Whoever reads a link or a ticket in a log can use it.
    this.list = printedAs(parts.list.handle, () => ({ value: this.list.value.map(({ id, state }) => ({ id, state })) }))
    this.status = parts.status.handle
  }

  /** @internal */
  async start(): Promise<this> {
    if (this.closing !== null) return this
    await this.running().tab.start().catch(async (error: unknown) => {
      // A newer call in this page, or a logout in another tab, may close the groups during their start.
      if (this.closing !== null) return
      await this.close().catch(ignore)
      throw error
    })
    return this
  }

  /**
   * Begins a group, and resolves with its id. It works offline: the group is `waiting` until the pub
   * admits it.
   */
  async create(): Promise<string> {
    const { tab } = this.running()
    if (arguments.length > 0) throw misuse("create takes no argument: write a title into the group's store")
    const invitation = await invitationOf(await createSecret())
    await tab.update((draft) => {
      checkSpace(draft)
      draft.groups.push(newGroup({ ...invitation, isCreator: true }))
    })
    return invitation.id
  }

  /**
   * Follows a link or a bare secret, and resolves with the group's id. The link of a move keeps this
   * device's unsent writes. A page's address bar loses the link.
   *
   * Rejects with `ERR_LINK` if the link is damaged, old or forged, or `confirmMove` declines. Rejects
   * with `ERR_TIMEOUT` if the pub does not answer. Nothing is changed then.
   */
  async join(link: string | { readonly href: string }, options: PubCallOptions = {}): Promise<string> {
    const { tab } = this.running()
    const timeoutMs = timeoutIn(options, 'join')
    const invitation = await readLink(link)
    const id = await join(tab, invitation, timeoutMs)
    tab.context.device.hide(invitation.secret)
    return id
  }

  /**
   * Resolves with a store of the caller's own, from the local disk. After the event `reopen`, that
   * store is closed. In a hidden tab, the call may wait until the tab is shown.
   *
   * Rejects with `ERR_OPTION` for an unknown id, and as `rooms.open` does.
   */
  async open(id: string): Promise<OpenRoom<Store<S>>> {
    const { tab, removal } = this.running()
    return await openStore(tab, removal, id) as unknown as OpenRoom<Store<S>>
  }

  /**
   * Resolves once a group is `saved`, apart from later writes. Rejects with the group's `error` if it
   * is `full` or `gone`, or the pub has refused it; otherwise with `ERR_TIMEOUT`, or the reason of `signal`.
   */
  async ready(id: string, options: PubCallOptions & Ending = {}): Promise<void> {
    checkWait(options, 'ready')
    await untilReady(this.running().tab, id, options).finally(() => this.publish())
  }

  /**
   * Gives a group a new secret, and resolves with the new link. That removes each member that does
   * not get the link. No write after the call reaches the old link. A move frees no space.
   *
   * Rejects with `ERR_RIGHT` unless this user owns the group, with `ERR_FULL` beyond the user's quota,
   * or with `ERR_TIMEOUT`. An owner's move goes on even then, also offline and after a restart. It
   * waits while this device has no space for a saved write, unless `discard` is true.
   */
  async move(id: string, options: RemovalOptions = {}): Promise<string> {
    const { tab } = this.running()
    checkOptions(options, { discard: flag, timeoutMs: span }, 'move')
    const group = await replaceRoom(tab, id, 'move', options).finally(() => this.publish())
    return linkOf(tab.context.given.linkBase, group)
  }

  /**
   * Copies a group's live values into a new group, and resolves with the new id. That frees the space
   * of all that was deleted. The old group is `gone`, and the members need the new link.
   *
   * Rejects like `move`, and with `ERR_OPTION` for other kinds than counters, registers and sets.
   * With `discard`, those stay behind in the old group.
   */
  async renew(id: string, options: RemovalOptions = {}): Promise<string> {
    checkOptions(options, { discard: flag, timeoutMs: span }, 'renew')
    return (await replaceRoom(this.running().tab, id, 'renew', options).finally(() => this.publish())).id
  }

  /**
   * Begins a new group with the live values that this device has of another, and resolves with the new
   * id. Any member can call it, in each state, also offline. The old group stays as it is.
   *
   * Rejects with `ERR_OPTION` for other kinds than counters, registers and sets, or with the error of
   * a value that does not fit. Nothing is changed then. With `discard`, those stay behind.
   */
  async copy(id: string, options: RemovalOptions = {}): Promise<string> {
    checkOptions(options, { discard: flag, timeoutMs: span }, 'copy')
    return copyGroup(this.running().tab, id, options)
  }

  /**
   * Ends a group for all members, and frees its place in the owner's quota. The pub deletes it, and
   * the members keep read-only copies. Rejects like `move`.
   */
  async end(id: string, options: PubCallOptions = {}): Promise<void> {
    const { tab } = this.running()
    const timeoutMs = timeoutIn(options, 'end')
    await tab.context.catalog.refresh()
    const { room } = groupIn(tab.context.catalog.value, id)
    await tab.ask(async ({ requests }, { pub, sent }) => {
      await sent.flush()
      await requests.end(room)
      await pub.record(id, room, await standingOf(requests, id, room))
    }, { timeoutMs, outcome: 'the group may not have ended. Call end again' })
  }

  /**
   * Removes a group and its secret from this device. The other members keep the group.
   *
   * Unless `discard` is true, rejects with `ERR_UNSENT` if the pub lacks any of this device's copy,
   * does not answer, or no longer serves the group. Rejects with `ERR_LOCKED` if another tab takes
   * over meanwhile. Nothing is removed then.
   */
  async leave(id: string, options: RemovalOptions = {}): Promise<void> {
    checkOptions(options, { discard: flag, timeoutMs: span }, 'leave')
    await this.running().removal.leave(id, options)
  }

  /** Logs out: removes all groups from this device, and closes them in every tab. Rejects like `leave`. */
  async erase(options: RemovalOptions = {}): Promise<void> {
    checkOptions(options, { discard: flag, timeoutMs: span }, 'erase')
    const { tab, removal } = this.running()
    await removal.erase(options)
    await this.closeErased(tab.context.device)
  }

  /**
   * Creates this device's end of a connection to the pub, in place of the option `connect`. It ends
   * the former stream. In a page, a stream also ends when another tab takes over.
   *
   * @throws GossipError `ERR_OPTION`, `ERR_CLOSED`, or `ERR_LOCKED` while this tab has no journal.
   */
  createStream(options: GroupsStreamOptions = {}): RoomsStream {
    checkOptions(options, { id: null, onEnd: null }, 'createStream of groups')
    const { active } = this.running().tab
    if (active !== null) return active.pub.createStream(options)
    throw new GossipError('ERR_LOCKED', 'another tab has the groups; no stream was made. Try again when this tab is shown.')
  }

  /** Closes all stores, and the connection. Unsent writes wait for the next start. Rejects as `rooms.close` does. */
  close(): Promise<void> {
    warnOfCallback('close', arguments)
    if (this.closing !== null) return this.closing
    const { running, list, status } = this.parts()
    this.closing = running?.tab.close() ?? Promise.resolve()
    list.set([])
    status.set(unconnected)
    for (const { cleanups } of [list, status]) cleanups.close()
    this.emit('close')
    return this.closing
  }

  /** Calls `close`, for `await using`. */
  [asyncDispose](): Promise<void> {
    return this.close()
  }

  override toJSON(): { ids: string[] } {
    return { ids: this.list.value.map(({ id }) => id) }
  }

  /** @internal Reports the error of a listener. */
  override emitError(error: unknown): boolean {
    const hasListener = this.hasListeners('error')
    if (hasListener) this.emit('error', error, null)
    return hasListener
  }

  private running(): { tab: Tab; removal: GroupRemoval } {
    const { running } = this.parts()
    if (this.closing !== null) throw groupsClosed()
    if (running === null)
      throw misuse(
        'in Node, createGroups needs the option folder. The option journal alone is only for rendering pages on a server'
      )
    return running
  }

  /** A link that `join` has refused is still in the address bar. A reload would follow it after the logout. */
  private closeErased(device: Device): Promise<void> {
    device.hide('secret1-')
    return this.close()
  }

  private reportClock(alarm: ClockAlarm): void {
    if (alarm.message === this.lastClockMessage) return
    this.lastClockMessage = alarm.message
    this.emit('clock', alarm)
  }

  private publish(): void {
    if (this.closing !== null) return
    const { list, status } = this.parts()
    const { tab } = this.running()
    const { active, context: { catalog, given } } = tab
    const conditionOf = tab.conditions()
    const groups = catalog.value.isErasing ? [] : catalog.value.groups
    const rows = groups.map((group) => listed(group, given.linkBase, conditionOf(group), active?.sent.hasUnsent(group) ?? false))
    const unsaved = rows.filter(({ state }) => state !== 'saved' && state !== 'gone')
    const connected = active !== null && active.pub.connection !== null
    const error = active?.pub.failure ?? active?.pub.dialler?.stall ?? unsaved.find((row) => row.error !== null)?.error ?? null
    const synced = connected && unsaved.length === 0
    // The connection's status follows a moment later.
    const progress = synced ? undefined : active?.pub.dialler?.status.value.progress
    status.set({ connected, synced, error, ...progress && { progress } })
    if (this.closing === null) list.set(rows)
  }
}

function timeoutIn(options: PubCallOptions, callee: string): number {
  checkOptions(options, { timeoutMs: span }, callee)
  return options.timeoutMs ?? timeoutMsDefault
}
