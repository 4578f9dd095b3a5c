/**
 * Installs the package, and serves `rooms-page.jsx` with a pub in its own process.
 */
import { copyFileSync, existsSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'
import type { BrowserContext, Page } from 'playwright-core'
import type { Test } from 'tape'
import { blockWith } from '../../docs/pages.js'
import { profileOf } from '../../support/browser.js'
import { countWrites, holds, host, inPage, root, served, skip as noChromium, type Pages } from '../../support/chromium.js'
import { lack } from '../../support/lack.js'
import { Program } from '../../support/program.js'
import { scratchFolder } from '../../support/scratch.js'

// Imported by URL, because the compiled test lies in another folder.
const { install, pack } = await import(
  new URL('../../support/package.mjs', import.meta.url).href
) as typeof import('../../support/package.mjs')

const runtimes = join(root, 'test/system/runtimes/node_modules')
const noReact = 'React is not installed: npm ci --prefix test/system/runtimes'
export const skip = noChromium || lack(existsSync(join(runtimes, 'react-dom')) ? null : noReact)

const project = scratchFolder()

let bundled: Promise<Pages> | undefined

async function bundleOnce(): Promise<Pages> {
  install(process.env['TARBALL'] ?? pack(project), project)
  for (const name of ['react', 'react-dom']) symlinkSync(join(runtimes, name), join(project, 'node_modules', name), 'junction')
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }')
  copyFileSync(join(root, 'test/system/page/rooms-pub.mjs'), join(project, 'pub.js'))
  const soup = blockWith('docs/addons/rooms.md', 'function Meal')
  const plain = blockWith('docs/addons/offline.md', 'function show')
  const page = readFileSync(join(root, 'test/system/page/rooms-page.jsx'), 'utf8')
  const manual = `${soup.replace("'/rooms'", "await (await fetch('/pub')).text()")}
    import { createRoot } from 'react-dom/client'
    createRoot(document.querySelector('main')).render(<Meal name="lunch" />)`
  return {
    ...await pagesOf('/', page),
    ...await pagesOf(
      '/plain',
      `${page}\nawait start({ takeover })\nconst button = document.querySelector('main')\n${plain}`
    ),
    ...await pagesOf('/manual', manual),
    '/other': { type: 'text/html', text: '<!doctype html>other' }
  }
}

/** Bundles a script in the project, and returns it with a page that runs it. */
async function pagesOf(path: string, contents: string): Promise<Pages> {
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: project, loader: 'jsx' },
    format: 'esm',
    bundle: true,
    minify: true,
    write: false,
    jsx: 'automatic',
    define: { 'process.env.NODE_ENV': '"development"' },
    logLevel: 'error'
  })
  return {
    [path]: { type: 'text/html', text: `<!doctype html><main></main><script type="module" src="${path}page.js"></script>` },
    [`${path}page.js`]: { type: 'text/javascript', text: outputFiles[0]?.text ?? '' }
  }
}

/** A server of the page, a pub that can be killed, and users with their own profiles. */
export class Site {
  readonly #journal = mkdtempSync(join(project, 'pub-'))
  #pub: Program | null = null

  private constructor(
    private readonly t: Test,
    private readonly pages: Pages,
    readonly url: string
  ) {}

  static async start(t: Test): Promise<Site> {
    const pages = { ...await (bundled ??= bundleOnce()) }
    return new Site(t, pages, `http://${host}:${await served(t, pages)}/`)
  }

  /** Starts the pub on its journal. `options` has `tickets` or a `signer`. */
  async startPub(options: object = {}): Promise<void> {
    this.#pub = new Program(this.t, join(project, 'pub.js'), JSON.stringify({ journal: this.#journal, ...options }))
    const [port] = await this.#pub.says(/\d+(?=\n)/)
    this.pages['/pub'] = { type: 'text/plain', text: `ws://${host}:${port}` }
  }

  async killPub(): Promise<void> {
    delete this.pages['/pub']
    this.#pub?.signal('SIGKILL')
    await this.#pub?.end
  }

  /** Opens a tab, by default in a new profile. An uncaught error in it fails the test. */
  async tab(profile?: BrowserContext): Promise<Page> {
    const page = await (profile ?? await profileOf(this.t)).newPage()
    page.on('pageerror', (error) => this.t.fail(`the page threw ${error.stack ?? error.message}`))
    await countWrites(page)
    await page.goto(this.url)
    return page
  }

  /** Opens a tab that has started its rooms. */
  async user(profile?: BrowserContext): Promise<Page> {
    const page = await this.tab(profile)
    await inPage(page, 'start()')
    return page
  }
}

export async function reload(page: Page): Promise<void> {
  await page.reload()
  await inPage(page, 'start()')
}

/** Waits until an element has this text. */
export async function shows(page: Page, selector: string, text: string): Promise<void> {
  await holds(page, `document.querySelector('${selector}')?.textContent === '${text}'`)
}

/** Opens a room, waits until it is in sync, and returns what `code` makes of its `store`. */
export function fetched(page: Page, room: string, code: string): Promise<unknown> {
  return inPage(page, `use('${room}', async (store) => (await connection.ready(), ${code}))`)
}
