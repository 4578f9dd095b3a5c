/**
 * Sends requests to a running host, over its Unix socket or over HTTP.
 */
import type { IncomingMessage } from 'node:http'
import { setTimeout as wait } from 'node:timers/promises'
import { urlToHttpOptions } from 'node:url'
import { parseJson } from '../../lib/base/parse-json.js'
import { maskedAddress } from '../../lib/base/redact-address.js'
import { spanMsMax } from '../../lib/base/time.js'
import { http, https } from '../../addons/transports/lazy-builtins.js'
import { repeatMs, startAgainMs, startMs, unheardMs } from './limits.js'
import { eventParser, type SentEvent } from './sse-parser.js'
import { exits, Failure, isAway, messageOf } from './exit-codes.js'
import { hostOf, ownFolder, socketsOf } from './socket-folders.js'
import { hasHost, throughSocket } from './windows-named-pipe.js'
import { tokenOf } from './token.js'
import { version } from './version.js'

/** The flags that select a host. */
export type Whom = {
  host?: string | undefined
  socket?: string | undefined
  url?: string | undefined
  token?: string | undefined
}

export type ServerEvent = { event: string; data: unknown }

/** Error codes of a failed connect: no listener, or a full backlog. Nothing was sent. */
const absent: ReadonlySet<string> = new Set(['ECONNREFUSED', 'ENOENT', 'EAGAIN'])

const answerBytesMax = 256 << 20
const answerMs = 30_000

/** A request. It has no timeout if it has a signal. */
type Asked = {
  method: 'GET' | 'POST' | 'DELETE'
  path: string
  body?: string
  /** Whether the write has `once`, so that it is safe to resend. */
  isNoted?: boolean
  signal?: AbortSignal
  waitMs?: number
  headers?: Record<string, string>
}

export class HostClient {
  private constructor(
    private readonly where: string,
    private readonly options: { socketPath: string } | { url: URL },
    private readonly token: string | undefined
  ) {}

  /**
   * Until this instant, a host that does not answer may be starting. It is 0 after the first
   * answer, because a restarted host without a journal may have lost what it answered.
   */
  private startedBy = Date.now() + startMs
  /** Deadline for resending a write that has `once`. */
  private readonly repeatedBy = Date.now() + repeatMs

  /**
   * Finds the selected host, or the only local host if none is selected. Waits for a starting host.
   *
   * @throws Failure if there is no host or more than one, or if a flag is empty.
   */
  static async find({ host, socket, url, token }: Whom): Promise<HostClient> {
    for (const [flag, value] of Object.entries({ host, socket, url })) {
      // Node would treat an empty socket path as localhost:80.
      if (value === '') throw new Failure(`--${flag} is empty: give it a value, or leave it out.`, exits.usage)
    }
    if (url !== undefined) return new HostClient(maskedAddress(url), { url: urlOf(url) }, tokenOf(token, '--token'))
    const at = (path: string): HostClient => new HostClient(path, { socketPath: path }, undefined)
    if (socket !== undefined) return at(socket)
    for (const end = Date.now() + startMs;; await wait(startAgainMs)) {
      const found = await pathOf(host ?? null)
      if (found !== null) return at(found)
      if (Date.now() < end) continue
      if (host === undefined) {
        throw new Failure(
          `no host runs here (${ownFolder()}); start one with \`pull-gossip host\`, or use --url or --socket.`,
          exits.unreachable
        )
      }
      throw new Failure(
        `no host "${host}" runs here (${ownFolder()}); start it with \`pull-gossip host --host NAME\`, or use --url or --socket.`,
        exits.unreachable
      )
    }
  }

  /** The path of `--url`. A proxy may serve each host below its own path. */
  private get folder(): string {
    return 'url' in this.options ? this.options.url.pathname.replace(/\/+$/, '') : ''
  }

  /** Returns the JSON at a path. The `allowed` statuses count as success. */
  async get(path: string, allowed: readonly number[] = []): Promise<unknown> {
    const answer = await this.read(path, allowed)
    // With `--url http://host/counters`, the path `/names` would read the counter "names".
    if (this.folder !== '' && (answer as { name?: string }).name === path.replace(/^\/|\?.*/g, '')) await this.otherVersion()
    return answer
  }

  /**
   * Sends a write. `waitMs` is how long the host may wait for other hosts.
   *
   * A write with `once` is resent after a restart of a host with a journal. It is never resent over
   * HTTP, where another host without the note may answer.
   */
  async post(path: string, body: object, waitMs = 0, method: 'POST' | 'DELETE' = 'POST'): Promise<unknown> {
    const isNoted = 'once' in body && body.once !== undefined
    let unanswered: unknown
    for (;;) {
      try {
        const response = await this.send({ method, path, body: JSON.stringify(body), isNoted, waitMs })
        return await this.json(response, [], (error) => this.unanswered(error, isNoted))
      } catch (error) {
        if (!isAway(error)) throw error
        if ((error as Failure).code === 'unanswered') unanswered = error
        if (!isNoted || 'url' in this.options || !await this.keepsNotes()) throw unanswered ?? error
      }
    }
  }

  /**
   * Yields server-sent events until the host stops. After a broken connection, it resumes at the
   * last event id.
   */
  async *events(path: string, signal: AbortSignal, patienceMs = unheardMs): AsyncGenerator<ServerEvent> {
    let id = ''
    let response: IncomingMessage
    try {
      response = await this.send({ method: 'GET', path, signal })
    } catch (error) {
      if (signal.aborted) return
      throw error
    }
    for (;;) {
      if (response.statusCode !== 200) await this.json(response, [])
      let broken: unknown = null
      const silent = (): void => {
        response.destroy(new Error(`no data arrived for ${patienceMs / 1_000} s`))
      }
      response.setTimeout(patienceMs, silent)
      try {
        for await (const { event, data, id: next } of eventsOf(response)) {
          if (event !== undefined && data !== undefined) yield { event, data: parseJson(data) }
          id = next ?? id
        }
      } catch (error) {
        broken = error
      }
      if (signal.aborted) return
      const gone = new Failure(`the host at ${this.where} is gone (${messageOf(broken ?? 'it ended')}).`, exits.unreachable)
      if (id === '') {
        if (broken === null) return
        throw gone
      }
      await wait(startAgainMs)
      const again = await this.sendOnce({ method: 'GET', path, signal, headers: { 'last-event-id': id } }).catch(() => null)
      if (signal.aborted) return
      if (again === null) throw gone
      response = again
    }
  }

  /** Reads a path. Retries until `startedBy` if the host disappears before its first answer. */
  private async read(path: string, allowed: readonly number[]): Promise<unknown> {
    for (;; await wait(startAgainMs)) {
      try {
        const answer = await this.json(await this.send({ method: 'GET', path }), allowed)
        this.startedBy = 0
        return answer
      } catch (error) {
        if (!isAway(error) || Date.now() >= this.startedBy) throw error
      }
    }
  }

  /** Waits until the host runs again, and returns whether it has a journal. */
  private async keepsNotes(): Promise<boolean> {
    while (Date.now() < this.repeatedBy) {
      await wait(startAgainMs)
      const stats = await this.get('/stats').catch(() => null) as { journal?: boolean } | null
      if (stats !== null) return stats.journal === true
    }
    return false
  }

  /** Reads the body of an answer. `broken` makes the error for an incomplete body. */
  private async textOf(response: IncomingMessage, broken: (error: unknown) => Failure): Promise<string> {
    const chunks: Buffer[] = []
    let size = 0
    try {
      for await (const chunk of response as AsyncIterable<Buffer>) {
        size += chunk.length
        if (size > answerBytesMax) throw new Failure(`the answer of ${this.where} is larger than ${answerBytesMax} bytes.`)
        chunks.push(chunk)
      }
    } catch (error) {
      throw error instanceof Failure ? error : broken(error)
    }
    return Buffer.concat(chunks).toString()
  }

  /** Explains an answer that is not JSON. */
  #foreignAnswer(status: number): Failure {
    return status >= 502 && status <= 504
      ? new Failure(`no host answers behind ${this.where} (status ${status}).`, exits.unreachable)
      : new Failure(`${this.where} answered ${status} without JSON; is that a pull-gossip host?`)
  }

  /** `unanswered` makes the error of a write whose answer is lost. */
  private async json(
    response: IncomingMessage,
    allowed: readonly number[],
    unanswered?: (error: unknown) => Failure
  ): Promise<unknown> {
    const text = await this.textOf(response, unanswered ?? ((error) => this.unreachable(error)))
    const status = response.statusCode ?? 0
    const answer: unknown = textAsJson(text)
    const { message = `status ${status}`, code = '', written = false } = (answer ?? {}) as {
      message?: string
      code?: string
      written?: boolean | null
    }
    // A host's errors have a code. A proxy sends 502 and 504 also after it has passed a write on.
    if (unanswered !== undefined && code === '' && [502, 504].includes(status))
      throw unanswered(`a proxy reports status ${status}`)
    if (answer === undefined) throw this.#foreignAnswer(status)
    // An overloaded host gets the exit code of a missing one, so that scripts retry.
    if (status === 503 && response.headers['retry-after'] !== undefined) throw new Failure(message, exits.unreachable, code)
    if (status === 200 || allowed.includes(status)) return answer
    if (written) throw new Failure(message, exits.failed, 'written')
    if (written === null) throw new Failure(message, exits.failed, 'unanswered')
    throw new Failure(`the host refused: ${message}${code === 'refused' ? await this.otherVersion() : ''}`, exits.failed, code)
  }

  /**
   * Returns advice if the host runs another version, and so may not know the request. After an
   * upgrade, a host runs the old version until it restarts.
   *
   * @throws Failure if `--url` has a path with no host behind it.
   */
  private async otherVersion(): Promise<string> {
    const response = await this.sendOnce({ method: 'GET', path: '/stats' }).catch(() => null)
    if (response === null || ![200, 404].includes(response.statusCode ?? 0)) return ''
    const text = await this.textOf(response, (error) => this.unreachable(error))
    const { host, version: running } = (textAsJson(text) ?? {}) as { host?: string; version?: string }
    if (host === undefined && this.folder !== '') {
      throw new Failure(
        `no host answers at the path ${this.folder} of --url: leave that path out, unless a proxy serves the host there.`,
        exits.usage
      )
    }
    if (host === undefined) return ''
    return running === version
      ? ''
      : ` The host runs ${running}, and this command is version ${version}: restart the host if it was upgraded.`
  }

  /**
   * Sends a request. Retries a failed connect until `startedBy`, because the host may be starting.
   */
  private async send(asked: Asked): Promise<IncomingMessage> {
    for (;;) {
      try {
        return await this.sendOnce(asked)
      } catch (error) {
        if (error instanceof Failure) throw error
        const isStarting = absent.has((error as NodeJS.ErrnoException).code ?? '') && Date.now() < this.startedBy
        if (!isStarting) throw this.unreachable(error)
        await wait(startAgainMs)
      }
    }
  }

  /**
   * Rejects with a Failure if a write was sent but not answered. The host may have applied the
   * write, or may apply it later.
   */
  private sendOnce({ method, path, body, isNoted = false, signal, waitMs = 0, headers: more }: Asked): Promise<IncomingMessage> {
    const { token, options } = this
    const headers = {
      ...more,
      ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
      ...(body === undefined ? {} : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) })
    }
    return new Promise((resolve, reject) => {
      // Not a URL object, which would remove the names `.` and `..` from the path.
      const common = { method, path: `${this.folder}${path}`, headers, ...(signal === undefined ? {} : { signal }) }
      const { request } = 'url' in options && options.url.protocol === 'https:' ? https() : http()
      // Without `servername`, Node checks whether "localhost" is an IP address. That takes 4 ms.
      const target = 'url' in options ? urlToHttpOptions(options.url) : { ...throughSocket(options.socketPath), servername: '' }
      const sent = request({ ...target, ...common })
      // Node would cut a longer timeout short. The host ends the wait in any case.
      if (signal === undefined && answerMs + waitMs <= spanMsMax)
        sent.setTimeout(answerMs + waitMs, () => sent.destroy(new Error('the request timed out')))
      let isSent = false
      // TLS sends nothing before its handshake is done. A reused connection is past the handshake.
      let isAgreed = !('url' in options) || options.url.protocol === 'http:'
      sent.on('socket', (socket) => {
        isAgreed ||= sent.reusedSocket
        if (!isAgreed)
          socket.once('secureConnect', () => {
            isAgreed = true
          })
      })
      // Node also emits `finish` for an unsent request, after its socket is destroyed.
      sent.on('finish', () => {
        isSent = sent.socket?.destroyed === false
      })
      sent.on('response', resolve)
      sent.on('error', (error) => reject(isSent && isAgreed && body !== undefined ? this.unanswered(error, isNoted) : error))
      sent.end(body)
    })
  }

  private unreachable(error: unknown): Failure {
    return new Failure(`no host answers at ${this.where} (${whyUnreachable(error)}).`, exits.unreachable)
  }

  private unanswered(error: unknown, isNoted: boolean): Failure {
    const next = isNoted ? 'Repeat it with the same --once: it is not done twice.' : 'Check before you repeat it.'
    return new Failure(
      `the host at ${this.where} did not answer (${
        whyUnreachable(error)
      }); the command may have been done, or be done later. ${next}`,
      exits.failed,
      'unanswered'
    )
  }
}

/**
 * Returns the socket of a host, or of the only local host; null if there is none. Hosts of this
 * environment take precedence.
 *
 * @throws Failure if several hosts match.
 */
async function pathOf(host: string | null): Promise<string | null> {
  for (const sockets of socketsOf(host)) {
    const running = new Map<string, string>()
    for (const { label, path } of sockets) if (!running.has(label) && await hasHost(path)) running.set(label, path)
    const [only, ...more] = running.values()
    if (only === undefined) continue
    if (more.length === 0) return only
    const which = host === null
      ? `; select one with --host: ${[...running.keys()].map(hostOf).join(', ')}`
      : ` as "${host}"; select one with --socket: ${[only, ...more].join(', ')}`
    throw new Failure(`${running.size} hosts run here${which}.`, exits.usage)
  }
  return null
}

async function* eventsOf(response: IncomingMessage): AsyncGenerator<SentEvent> {
  const parse = eventParser()
  for await (const chunk of response.setEncoding('utf8')) yield* parse(String(chunk))
}

function urlOf(text: string): URL {
  const url = URL.parse(text)
  if (url?.protocol === 'http:' || url?.protocol === 'https:') return url
  throw new Failure(`--url takes an address like http://127.0.0.1:8080, not "${maskedAddress(text)}".`, exits.usage)
}

function textAsJson(text: string): unknown {
  try {
    return parseJson(text)
  } catch {
    return undefined
  }
}

function whyUnreachable(error: unknown): string {
  if (isNoHttp(error)) return "that port does not speak HTTP: give --url the address of the host's --http, not of its --listen"
  const why = messageOf(error)
  return why.includes('wrong version number') ? 'the server does not use TLS: use http://' : why
}

/** Whether Node's HTTP parser has refused the first bytes of an answer. */
function isNoHttp(error: unknown): boolean {
  return (error as NodeJS.ErrnoException | null)?.code === 'HPE_INVALID_CONSTANT'
}
