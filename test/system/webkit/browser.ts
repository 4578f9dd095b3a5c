/**
 * Drives WebKit through WebDriver. One `Browser` is one person.
 *
 * WebDriver always gets a private session. Its windows share IndexedDB, which survives a reload, but
 * is held in memory. The session ends with the storage process, so stored-page.ts tests its loss.
 */
import type { Test } from 'tape'
import { host } from '../../support/chromium.js'
import { deadlineMs, until } from '../../support/deadline.js'
import { freePort } from '../../support/loopback.js'
import { consoleFlag, driverPath, startWebKit, type WebKit } from './processes.js'

/** WebDriver's code of the key Enter. */
export const enterKey = '\uE007'

export class Browser {
  private constructor(private readonly session: string, private readonly webKit: WebKit) {}

  /** Starts a browser that shows a page until the test ends. An uncaught exception in a page fails the test. */
  static async open(t: Test, url: string): Promise<Browser> {
    const port = await freePort()
    const webKit = await startWebKit(t, driverPath, [`--port=${port}`, `--host=${host}`])
    const driver = `http://${host}:${port}`
    await until('WebDriver answered', () => request('GET', `${driver}/status`).then(() => true, () => false))
    const alwaysMatch = {
      timeouts: { script: deadlineMs, pageLoad: deadlineMs, implicit: deadlineMs },
      'webkitgtk:browserOptions': { args: ['--automation', consoleFlag] }
    }
    const { sessionId } = await request<{ sessionId: string }>('POST', `${driver}/session`, { capabilities: { alwaysMatch } })
    const browser = new Browser(`${driver}/session/${sessionId}`, webKit)
    t.teardown(() => {
      for (const line of webKit.lines.filter((one) => one.includes('CONSOLE JS ERROR'))) t.fail(`the page threw: ${line}`)
    })
    await browser.goto(url)
    return browser
  }

  async goto(url: string): Promise<void> {
    await this.#post('/url', { url })
  }

  async reload(): Promise<void> {
    await this.#post('/refresh')
  }

  /** Resolves with the value of an expression, or of its promise. */
  run<Value>(expression: string): Promise<Value> {
    return this.#post('/execute/sync', { script: `return (${expression})`, args: [] })
  }

  /** Waits until the text of the first such element matches. The error at the deadline quotes the last text. */
  async shows(selector: string, pattern: RegExp): Promise<void> {
    let text = ''
    const read = `document.querySelector(${JSON.stringify(selector)})?.innerText ?? ''`
    await until(`${selector} showed ${pattern}`, async () => pattern.test(text = await this.run(read))).catch(
      (cause: unknown) => {
        throw new Error(`${String(cause)}; it showed "${text}". The console has:\n${this.webKit.lines.join('\n')}`, { cause })
      }
    )
  }

  /** Clicks with the mouse. */
  async click(selector: string): Promise<void> {
    await this.#post(`${await this.#find(selector)}/click`)
  }

  /** Types with the keyboard. For a file input, the text is the file's path. */
  async type(selector: string, text: string): Promise<void> {
    await this.#post(`${await this.#find(selector)}/value`, { text })
  }

  /** Opens a second window, which gets all further commands. Resolves with a function that turns to the first one again. */
  async openWindow(url: string): Promise<() => Promise<void>> {
    const first = await request<string>('GET', `${this.session}/window`)
    const { handle } = await this.#post<{ handle: string }>('/window/new', { type: 'window' })
    await this.#post('/window', { handle })
    await this.goto(url)
    return () => this.#post('/window', { handle: first })
  }

  /** Waits for an element, and returns its path. */
  async #find(selector: string): Promise<string> {
    const found = await this.#post<Record<string, string>>('/element', { using: 'css selector', value: selector })
    return `/element/${Object.values(found).join()}`
  }

  #post<Value>(path: string, body: object = {}): Promise<Value> {
    return request('POST', this.session + path, body)
  }
}

async function request<Value>(method: string, url: string, body?: object): Promise<Value> {
  const signal = AbortSignal.timeout(deadlineMs + 10_000)
  const response = await fetch(url, { method, signal, ...body && { body: JSON.stringify(body) } })
  const { value } = await response.json() as { value: Value }
  if (!response.ok) throw new Error(`WebDriver refused ${url} ${JSON.stringify(body)}: ${JSON.stringify(value)}`)
  return value
}
