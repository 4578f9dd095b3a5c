/**
 * Runs the manual's pages of rooms and of groups under Vite's hot reload, and builds them with Next.js.
 * Both run in StrictMode, beside a component that suspends.
 */
import { copyFileSync, existsSync, mkdirSync, realpathSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Page } from 'playwright-core'
import test, { type Test } from 'tape'
import { createSecret, openGroup } from '../../../addons/entries/private.js'
import { blockWith } from '../../docs/pages.js'
import { profileOf } from '../../support/browser.js'
import { holds, host, inPage, pageOf, root, skip as noChromium } from '../../support/chromium.js'
import { lack } from '../../support/lack.js'
import { linkFolder } from '../../support/link-folder.mjs'
import { Program } from '../../support/program.js'
import { openToday } from '../../support/released.js'
import { scratchFolder } from '../../support/scratch.js'

const modules = join(root, 'test/system/frameworks/node_modules')
const skip = noChromium ||
  lack(existsSync(modules) ? null : 'Vite and Next.js are missing: npm ci --prefix test/system/frameworks')
const project = realpathSync(scratchFolder())
const secret = await createSecret()
Program.env = { ...process.env, NEXT_TELEMETRY_DISABLED: '1', NO_COLOR: '1' }

function put(name: string, text: string): void {
  mkdirSync(dirname(join(project, name)), { recursive: true })
  writeFileSync(join(project, name), text)
}

/** Installs the packages once, starts a pub, and returns the two pages. Each shows the word `first`. */
async function prepare(t: Test): Promise<{ rooms: string; groups: string }> {
  if (!existsSync(join(project, 'package.json'))) {
    put('package.json', '{ "type": "module" }')
    // Next.js follows no symbolic link out of its project.
    linkFolder(realpathSync(modules), join(project, 'node_modules'))
    linkFolder(openToday().path(''), join(project, 'node_modules/pull-gossip'))
    linkFolder(realpathSync(join(root, 'node_modules/ws')), join(project, 'node_modules/ws'))
    copyFileSync(join(root, 'test/system/page/rooms-pub.mjs'), join(project, 'pub.js'))
  }
  const options = { journal: scratchFolder(), tickets: [(await openGroup(secret)).ticket] }
  const [port] = await new Program(t, join(project, 'pub.js'), JSON.stringify(options)).says(/\d+(?=\n)/)
  const address = `'ws://${host}:${port}'`
  const suspending = `
    import { Suspense, use } from 'react'
    import { useRoom } from 'pull-gossip/react'
    const waits = new Map()
    function Arrived({ store }) {
      if (!waits.has(store)) waits.set(store, connection.ready())
      use(waits.get(store))
      return 'arrived'
    }
    function Lunch() {
      const store = useRoom(rooms, 'lunch')
      return store && <Arrived store={store} />
    }
    export default function App() {
      return <main>first <Suspense><Lunch /></Suspense> <Meal name="lunch" /></main>
    }`
  return {
    rooms: blockWith('docs/addons/rooms.md', 'function Meal').replace("'/rooms'", address) + suspending,
    groups: blockWith('docs/addons/private-groups.md', 'function App').replace(/'ws:.*?'/, address).replace(
      '<main>',
      '<main>first '
    )
  }
}

function shows(page: Page, pattern: RegExp): Promise<void> {
  return holds(page, `${String(pattern)}.test(document.querySelector('main')?.textContent)`)
}

/** For each page: waits for the heading `word` and for `count` earlier writes, and writes once more. */
const writes = {
  async rooms(page: Page, word: string, count: number): Promise<void> {
    await shows(page, new RegExp(`${word} arrived ${count}, saved`))
    await page.click('main button')
    await shows(page, new RegExp(`${count + 1}, saved`))
  },
  async groups(page: Page, word: string, count: number): Promise<void> {
    await shows(page, new RegExp(`${word}.*saved(item\\d){${count}}`))
    await page.fill('[name=item]', `item${count}`)
    await page.press('[name=item]', 'Enter')
    await shows(page, new RegExp(`saved(item\\d){${count + 1}}`))
  }
}
const names = ['rooms', 'groups'] as const

test("keeps working without a reload when Vite replaces the page's module", { skip }, async (t) => {
  const sources = await prepare(t)
  for (const name of names) {
    put(`vite/${name}-app.jsx`, sources[name])
    put(`vite/${name}.html`, `<link rel="icon" href="data:,"><div></div><script type="module" src="/${name}.jsx"></script>`)
    put(
      `vite/${name}.jsx`,
      `import { StrictMode } from 'react'
      import { createRoot } from 'react-dom/client'
      import App from './${name}-app.jsx'
      createRoot(document.querySelector('div')).render(<StrictMode><App /></StrictMode>)`
    )
  }
  put('vite/vite.config.js', "import react from '@vitejs/plugin-react'\nexport default { plugins: [react()] }")
  const vite = new Program(t, join(project, 'node_modules/vite/bin/vite.js'), join(project, 'vite'), '--host', host)
  const [[url], page] = await Promise.all([vite.says(/http:\S+:\d+\//), profileOf(t).then((profile) => pageOf(t, profile))])
  for (const name of names) {
    await page.goto(`${url}${name}.html#${secret}`)
    await writes[name](page, 'first', 0)
    const loadedAt = await inPage(page, 'performance.timeOrigin')
    for (const [i, word] of ['second', 'third'].entries()) {
      put(`vite/${name}-app.jsx`, sources[name].replace('<main>first', `<main>${word}`))
      await writes[name](page, word, i + 1)
    }
    t.equal(await inPage(page, 'performance.timeOrigin'), loadedAt, name)
  }
})

test('is built by Next.js, and works after its hydration and a reload', { skip }, async (t) => {
  const sources = await prepare(t)
  for (const name of names) put(`app/${name}/page.jsx`, `'use client'\n${sources[name]}`)
  put('app/layout.jsx', 'export default ({ children }) => <html><body><link rel="icon" href="data:," />{children}</body></html>')
  put('next.config.js', "export default { output: 'export' }")
  put('next.js', "import 'next/dist/bin/next'")
  const build = new Program(t, join(project, 'next.js'), 'build', project)
  // Each step has a deadline of its own.
  await build.says(/Compiled/)
  const { code } = await build.end
  t.equal(code, 0, code === 0 ? 'builds' : build.out + build.err)
  const server = new Program(
    t,
    join(project, 'node_modules/vite/bin/vite.js'),
    'preview',
    project,
    '--outDir',
    'out',
    '--host',
    host
  )
  const [[url], page] = await Promise.all([server.says(/http:\S+:\d+\//), profileOf(t).then((profile) => pageOf(t, profile))])
  for (const name of names) {
    await page.goto(`${url}${name}#${secret}`)
    await writes[name](page, 'first', 0)
    await page.reload()
    await writes[name](page, 'first', 1)
  }
})
