/**
 * Runs a node whenever this tab has its journal. A *turn* lasts from asking for the lock to its release.
 *
 * 1. A tab has at most one turn. Each use of the tab begins one, or one more after a turn that is ending.
 * 2. Another tab may have changed anything in between. So each turn loads a new node, as a reload would.
 * 3. A turn without a node has no writes to lose, so it drops the lock as soon as another tab asks.
 * 4. A turn with a node releases the lock after the node has closed, unless the lock is stolen.
 * 5. A return to the tab begins the next turn at once. So the status shows lost writes until the next write.
 * 6. While there is no node, the status has an error, unless the turn is making progress or waits for `options`.
 */
import { GossipError, messageOf, reportable, type SessionError } from '../../../../lib/base/errors.js'
import { Published } from '../../../common/published.js'
import { ignore } from '../../../../lib/base/pull.js'
import { warn } from '../../../../lib/base/warn.js'
import { answerTabs, askForLock } from '../../../journal/tabs/lock-handover.js'
import { isOfOtherOwner, PackedJournal } from '../../../journal/tabs/packed-journal.js'
import { isVisible, onUse } from '../../../journal/tabs/tab-activity.js'
import { isLasting } from '../../../../lib/protocol/log/transient.js'
import type { SmallNode } from '../small-node.js'
import { checkKeptOptions, loadNode, type KeptNodeOptions, type Loaded } from './load.js'
import { NodeLock } from './node-lock.js'
import { areEqual, NodeWatch, withoutNode, type NodeStatus } from './status.js'

export type OptionsOfTurn = () => KeptNodeOptions | PromiseLike<KeptNodeOptions>

export class NodeRunner {
  readonly node = new Published<SmallNode | null>(null, { read: () => this.#running?.node ?? null, onError: report })
  readonly status = new Published(withoutNode, { read: () => this.#readStatus(), onError: report })
  #running: { node: SmallNode; watch: NodeWatch } | null = null
  /** The state while no node runs. */
  #waiting = withoutNode
  /** The state that was last read, and the one that subscribers last heard of. */
  #read = withoutNode
  #told = withoutNode
  #turn: Promise<void> | null = null
  /** Ends the turn. Null before the turn has the lock, and once it is ending. */
  #onEnd: (() => void) | null = null
  #isUsedAgain = false
  /** Whether a node has closed without a fault. The journal is then no old copy any more. */
  #hasStored = false
  #hasHadNode = false
  /** Whether a node of this tab has loaded the journal. */
  #isJournalExpected = false
  #isClosed = false
  /** The state once it is closed. */
  #closed = withoutNode
  /** Why the last node could not store its last writes. */
  #loss: GossipError | null = null
  /** The last loss, until the application writes again. */
  #lossToShow: GossipError | null = null
  readonly #deletion = deletionError()
  readonly #stopWatching = onUse(() => this.#begin())

  constructor(private readonly database: string, private readonly optionsOf: OptionsOfTurn) {
    this.#begin()
  }

  /** Whether nobody has had a node of this runner, or listens for one. */
  get isUnused(): boolean {
    return !this.#hasHadNode && !this.node.hasSubscribers && !this.status.hasSubscribers
  }

  /** Closes for a later `keepNode` of the same name. */
  giveWay(): void {
    this.#close(this.isUnused ? null : replacedError()).catch(ignore)
  }

  /** Rejects if the node that it closes cannot store its last writes. */
  close(): Promise<void> {
    return this.#close(this.#hasHadNode ? null : closedEarlyError())
  }

  /** @param error is for a page that may still wait for a node */
  async #close(error: GossipError | null): Promise<void> {
    const hadNode = this.#running !== null
    if (!this.#isClosed) this.#closed = { ...withoutNode, error }
    this.#isClosed = true
    this.#stopWatching()
    this.#endTurn()
    await this.#turn
    this.#wait(null)
    for (const { cleanups } of [this.node, this.status]) cleanups.close()
    if (hadNode && this.#loss !== null) throw this.#loss
  }

  #begin(): void {
    this.#isUsedAgain = this.#turn !== null
    this.#turn ??= this.#takeTurn().catch((error: unknown) => this.#fail(reportable(error))).finally(() => {
      this.#turn = null
      if (this.#isUsedAgain && !this.#isClosed) this.#begin()
    })
  }

  async #takeTurn(): Promise<void> {
    const lock = new NodeLock(this.database)
    if (!await this.#take(lock)) return
    this.#onEnd = () => lock.lose()
    lock.watch(() => this.#endTurn())
    const stopAnswering = answerTabs(lock, () => this.#endTurn())
    try {
      if (!this.#isClosed) await this.#serve(lock)
    } catch (error) {
      if (lock.lost === null) {
        this.#isUsedAgain = false
        throw error
      }
      this.#wait(elsewhereError())
    } finally {
      this.#onEnd = null
      await lock.release()
      stopAnswering()
    }
  }

  /** Resolves with whether this tab has the lock. A hidden tab leaves it to a visible one. */
  async #take(lock: NodeLock): Promise<boolean> {
    while (!await askForLock(lock, 'unused')) {
      this.#wait(lock.isWithUnfenced ? unfencedError() : elsewhereError())
      if (this.#isClosed || !isVisible()) return false
    }
    this.#wait(null)
    return true
  }

  #endTurn(): void {
    const onEnd = this.#onEnd
    if (onEnd === null) return
    this.#onEnd = null
    this.#isUsedAgain = false
    onEnd()
  }

  async #serve(lock: NodeLock): Promise<void> {
    const options = await whileHeld(lock, this.optionsOf())
    checkKeptOptions(options)
    const journal = await this.#open(lock)
    try {
      const loaded = await loadNode(journal, lock, this.#hasStored ? { ...options, restored: false } : options)
      journal.noteLoaded()
      return await this.#run(loaded, lock)
    } catch (error) {
      if (!isOfOtherOwner(error) || !await journal.discardIfCleared()) throw error
    } finally {
      await new Promise((done) => journal.close(done))
    }
    this.#isJournalExpected = false
    // The failed load may have used up the options, such as their `signed`.
    if (lock.lost !== null) throw lock.lost
    await this.#serve(lock)
  }

  async #open(lock: NodeLock): Promise<PackedJournal> {
    let total = 0
    const onPacking = (left: number): void => {
      total ||= left
      this.#publish({ ...withoutNode, converting: { done: total - left, total } })
    }
    const journal = await PackedJournal.open(lock.name, lock, {
      onPacking,
      onBlocked: (error) => this.#wait(error),
      onDeleted: () => this.#showDeletion(),
      onCleared: () => this.#endDeletion()
    })
    if (this.#isJournalExpected) journal.expectUsed()
    this.#wait(null)
    return journal
  }

  /** Unsent writes are now only in memory, and a reload or a takeover would lose them. */
  #showDeletion(): void {
    if (this.#running === null || this.#readStatus().saved) return
    this.#lossToShow ??= this.#deletion
    this.#tell()
  }

  #endDeletion(): void {
    if (this.#lossToShow !== this.#deletion) return
    this.#lossToShow = null
    this.#tell()
  }

  /** Shows the node to the application, and closes it at the end of the turn. */
  async #run({ node, receipt }: Loaded, lock: NodeLock): Promise<void> {
    this.#hasHadNode = true
    this.#isJournalExpected = true
    // The application may close the node itself.
    const detach = node.core.attach({
      close: () => void this.close().catch(ignore),
      change: (change) => {
        if (change.author === node.core.replica.own && isLasting(change)) this.#lossToShow = null
      }
    })
    if (lock.lost === null) {
      await new Promise<void>((resolve) => {
        this.#onEnd = resolve
        this.#show({ node, watch: new NodeWatch(node, receipt, () => this.#tell(), () => this.status.hasSubscribers) })
      })
    }
    detach()
    this.#waiting = this.#isClosed ? this.#closed : { ...withoutNode, error: elsewhereError() }
    this.#show(null)
    // React has queued its cleanups by now, and they may write.
    await Promise.resolve()
    await this.#closeNode(node)
  }

  async #closeNode(node: SmallNode): Promise<void> {
    const { replica } = node.core
    const closing = node.close()
    // The other tab must not wait for the peers, and sends what they lack.
    if (!this.#isClosed) node.core.gracefulClose?.stopDials()
    for (const session of this.#isClosed ? [] : [...replica.sessions]) session.end(null)
    const fault = await closing.then(() => null, (cause: GossipError) => cause)
    this.#hasStored ||= fault === null
    this.#loss = fault !== null && replica.writer?.hasUnstoredWrites === true ? lossError(fault) : null
    if (this.#loss === null || this.#isClosed) return
    this.#lossToShow = new GossipError('ERR_LOST', `${this.#loss.message} Enter again what is missing.`, { cause: this.#loss })
    this.#fail(this.#lossToShow)
  }

  #show(running: { node: SmallNode; watch: NodeWatch } | null): void {
    const isNew = running !== this.#running
    this.#running = running
    if (isNew) this.node.tell()
    this.#tell()
  }

  /** The next turn replaces the state, perhaps before the user has seen it. So the console has the error too. */
  #fail(error: Error): void {
    warn(`keepNode: ${messageOf(error)}`)
    this.#wait(error)
  }

  #wait(error: SessionError | null): void {
    this.#publish({ ...withoutNode, error })
  }

  #publish(status: NodeStatus): void {
    this.#waiting = this.#isClosed ? this.#closed : status
    this.#tell()
  }

  /** Reads the node at each call, so that `saved` is false in the turn of a write. */
  #readStatus(): NodeStatus {
    const status = this.#running?.watch.read(this.#lossToShow) ?? this.#waiting
    if (!areEqual(status, this.#read)) this.#read = Object.freeze(status)
    return this.#read
  }

  #tell(): void {
    const status = this.#readStatus()
    if (status === this.#told) return
    this.#told = status
    this.status.tell()
  }
}

/** Gives up on the application's promise when the lock is lost. That promise may wait for the user. */
function whileHeld<Value>(lock: NodeLock, value: Value | PromiseLike<Value>): Promise<Value> {
  return new Promise((resolve, reject) => {
    lock.watch(() => reject(lock.lost))
    Promise.resolve(value).then(resolve, reject)
  })
}

/** The browser logs an unhandled rejection, and the page keeps running. */
function report(error: unknown): void {
  void Promise.reject(error)
}

function elsewhereError(): GossipError {
  return new GossipError('ERR_LOCKED', 'another tab has the journal. This tab takes it back when it is used.')
}

function unfencedError(): GossipError {
  return new GossipError('ERR_LOCKED', 'a page with openJournal has the journal, and cannot give way. Close or reload that tab.')
}

function replacedError(): GossipError {
  return new GossipError('ERR_CLOSED', 'this page has called keepNode again with this name. Call it once, and share its result.')
}

function closedEarlyError(): GossipError {
  const remedy = "In React, do not close it in an effect's cleanup, which StrictMode runs right after the start."
  return new GossipError('ERR_CLOSED', `keepNode was closed before it had a node. ${remedy}`)
}

function deletionError(): GossipError {
  const problem = 'other code has deleted the database, which had unsent writes'
  return new GossipError('ERR_LOST', `${problem}; they are lost unless this tab writes again before it closes its node.`)
}

function lossError(cause: GossipError): GossipError {
  const problem = `the node closed before its last writes were stored (${cause.code})`
  return new GossipError(cause.code, `${problem}; they are lost.`, { cause })
}
