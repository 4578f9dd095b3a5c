/**
 * Implements request and response between nodes. An answer carries the number of its question.
 *
 * A question is sent at most once. Without an answer, the asker cannot know whether it arrived.
 */
import { check, checkOptions, span, text } from '../../../lib/base/option-rules.js'
import type { Core } from '../../../lib/host/core/core.js'
import type { PendingPacket } from './outbox.js'
import { GossipError } from '../../../lib/base/errors.js'
import type { Json } from '../../../lib/base/json.js'
import type { Reply } from '../../../lib/protocol/wire/message.js'
import type { Messenger } from './messenger.js'

/** Answers a question with JSON, or with a promise of JSON. */
export type Answerer = (packet: Json, host: string) => Json | void | Promise<Json | void>

export type AskOptions = { timeoutMs?: number | undefined }

type OpenQuestion = { host: string; pending: PendingPacket; end: (error: GossipError | null, answer: Json) => void }

export class PendingQuestions {
  private answerer: Answerer | null = null
  readonly #open = new Map<number, OpenQuestion>()

  constructor(
    private readonly node: Messenger,
    private readonly core: Core,
    /**
     * The number of the last question. It starts at a random value, so that a late answer to this
     * host's previous process does not match a new question.
     */
    private lastNumber: number
  ) {}

  answerWith(answerer: Answerer | null): void {
    this.answerer = answerer
  }

  /** See `Messenger.ask`. Also rejects with `ERR_RESET` if the question cannot be queued. */
  async ask(host: string, packet: unknown, options: AskOptions): Promise<Json> {
    const { node, core } = this
    check('the host of a question', text, host)
    checkOptions(options, { timeoutMs: span }, 'ask')
    if (node.closing !== null) throw new GossipError('ERR_CLOSED', `the node was closed; "${host}" was not asked.`)
    const { timeoutMs = core.limits.timeoutMs } = options
    const number = (this.lastNumber += 1)
    const pending = node.packets.prepare(packet, { q: number })
    return new Promise((resolve, reject) => {
      const cancelTimeout = core.time.after(timeoutMs, () => {
        node.packets.outbox(host)?.cancel(pending)
        const message =
          `"${host}" did not answer within ${timeoutMs} ms. It may have received the question. Check its answer function, or raise timeoutMs.`
        this.#settle(number, host, new GossipError('ERR_TIMEOUT', message))
      })
      this.#open.set(number, {
        host,
        pending,
        end: (error, answer) => {
          cancelTimeout()
          if (error === null) resolve(answer)
          else reject(error)
        }
      })
      if (node.enqueue(host, pending)) return
      const message =
        `"${host}" was not asked, because it is not connected, or too many packets wait for it. Connect to it, or ask later.`
      this.#settle(number, host, new GossipError('ERR_RESET', message))
    })
  }

  /** Handles a question or an answer from a host. */
  receive(host: string, packet: Json, { question, answerTo, failed }: Reply): void {
    if (question !== null) return void this.#answer(host, packet, question)
    if (answerTo === null) return
    const error = failed
      ? new GossipError(
        'ERR_ANSWER',
        `"${host}" has no answer function, or that function failed. Call node.answer there, or see its log.`
      )
      : null
    this.#settle(answerTo, host, error, packet)
  }

  /**
   * Handles a lost packet: if it is a question (`q`), rejects its `ask`. Returns false if it is
   * neither a question nor an answer (`r`).
   */
  handleLost(host: string, { frame: { q, r } }: PendingPacket): boolean {
    if (q === undefined) return r !== undefined
    this.#settle(
      q,
      host,
      new GossipError('ERR_RESET', `the link to "${host}" was lost. The question may have arrived; ask again if that is safe.`)
    )
    return true
  }

  /** Whether a question to this host is open. */
  isAsking(host: string): boolean {
    return [...this.#open.values()].some((open) => open.host === host)
  }

  /** Rejects the questions that were sent to a host. Unsent ones still wait for its next link. */
  handleBye(host: string): void {
    const outbox = this.node.packets.outbox(host)
    for (const open of [...this.#open.values()]) {
      if (open.host === host && outbox?.isUnsent(open.pending) !== true) this.handleLost(host, open.pending)
    }
  }

  /** Rejects all open questions. */
  close(): void {
    for (const [number, { host }] of [...this.#open]) {
      this.#settle(number, host, new GossipError('ERR_CLOSED', `the node was closed before "${host}" answered.`))
    }
  }

  #settle(number: number, host: string, error: GossipError | null, answer: Json = null): void {
    const open = this.#open.get(number)
    // Only the host that was asked may answer.
    if (open?.host !== host) return
    this.#open.delete(number)
    open.end(error, answer)
  }

  async #answer(host: string, packet: Json, question: number): Promise<void> {
    const { answerer, node } = this
    let answer: PendingPacket | null = null
    try {
      if (answerer !== null) answer = node.packets.prepare((await answerer(packet, host)) ?? null, { r: question })
    } catch (error) {
      // Another host's question must not end this process.
      node.warn(error)
    }
    node.enqueue(host, answer ?? node.packets.prepare(null, { r: question, e: true }))
  }
}
