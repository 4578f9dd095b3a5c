/**
 * Runs the server and the React app of example/leaderboard with the installed package, in a headless Chromium.
 */
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { build } from 'esbuild'
import type { Page } from 'playwright-core'
import test from 'tape'
import { scratchFolder } from '../../support/scratch.js'
import { profileOf } from '../../support/browser.js'
import { holds, root, skip as noChromium } from '../../support/chromium.js'
import { lack } from '../../support/lack.js'
import { freePort } from '../../support/loopback.js'
import { Process } from '../../support/processes.js'
import { openToday } from '../../support/released.js'
import { doubleClick } from '../page/opened.js'

const modules = join(root, 'test/system/runtimes/node_modules')
const skip = noChromium || lack(existsSync(modules) ? null : 'React is not installed: npm ci --prefix test/system/runtimes')

const sourceOf = (name: string): string => readFileSync(join(root, 'example/leaderboard', name), 'utf8')

/** Waits until the elements of a selector have these texts, in this order. */
async function shows(page: Page, selector: string, ...texts: string[]): Promise<void> {
  const shown = `[...document.querySelectorAll('${selector}')].map((one) => one.textContent.trim()).join()`
  await holds(page, `${shown} === ${JSON.stringify(texts.join())}`)
}

test('ranks, pages and deletes players, also through a crash of the server', { skip }, async (t) => {
  const [{ folder }, port] = [openToday(), await freePort()]
  const serverFile = join(folder, `leaderboard-${process.pid}.mjs`)
  const journal = JSON.stringify(join(scratchFolder(), 'scores'))
  writeFileSync(
    serverFile,
    sourceOf('server.mjs').replace('localhost:8080', `127.0.0.1:${port}`).replace(
      "'scores'",
      journal
    )
  )
  const { outputFiles: [script] } = await build({
    stdin: {
      contents: sourceOf('app.jsx').replace('localhost:8080', `127.0.0.1:${port}`),
      loader: 'jsx',
      resolveDir: folder
    },
    alias: { react: join(modules, 'react'), 'react-dom': join(modules, 'react-dom') },
    bundle: true,
    format: 'esm',
    write: false
  })
  const site = createServer(({ url }, response) => {
    if (url === '/app.jsx') response.writeHead(200, { 'content-type': 'text/javascript' }).end(script?.text)
    else response.writeHead(200, { 'content-type': 'text/html' }).end(sourceOf('index.html'))
  })
  await once(site.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void site.close())
  const serve = (): Process => new Process(t, [process.execPath, serverFile], process.env)
  const server = serve()
  await server.says(/ready/)
  const [ann, bob] = [await (await profileOf(t)).newPage(), await (await profileOf(t)).newPage()]
  for (const page of [ann, bob]) {
    page.on('pageerror', (error) => t.fail(`the page threw ${error.message}`))
    await page.goto(`http://127.0.0.1:${(site.address() as AddressInfo).port}`)
  }
  const add = async (player: string): Promise<void> => {
    await ann.getByLabel('Player').fill(player)
    await ann.keyboard.press('Enter')
  }
  const press = (page: Page, player: string, button: string): Promise<void> =>
    page.locator('li', { hasText: `${player}:` }).getByText(button).click()
  const ones = (players: string): string[] => Array.from(players, (player) => `${player}: 1`)

  for (const player of 'KJIHGFEDCBA') await add(player)
  await shows(bob, 'span', ...ones('ABCDEFGHIJ'))
  await bob.getByText('Next').click()
  await shows(bob, 'span', 'K: 1')
  await press(bob, 'K', '+1')
  await bob.getByText('Top').click()
  for (const page of [ann, bob]) await shows(page, 'span', 'K: 2', ...ones('ABCDEFGHI'))

  server.signal('SIGKILL')
  await server.end()
  await press(ann, 'K', 'Delete')
  await press(ann, 'C', '+1')
  await shows(ann, 'p', 'offline, 2 to send')
  await serve().says(/ready/)
  for (const page of [ann, bob]) await page.evaluate("dispatchEvent(new Event('online'))")
  for (const page of [ann, bob]) await shows(page, 'span', 'C: 2', ...ones('ABDEFGHIJ'))
  t.ok(await bob.getByText('Next').isDisabled(), 'no player follows the ten')
  await doubleClick(ann.getByText('Delete').nth(1), () => shows(ann, 'span', 'C: 2', ...ones('BDEFGHIJ')))
  await press(ann, 'C', '+1')
  await shows(bob, 'span', 'C: 3', ...ones('BDEFGHIJ'))
  await add('x'.repeat(31))
  await shows(ann, 'p', `live score/${'x'.repeat(31)} was refused: ERR_RIGHT`)
})
