/**
 * Tests that every runtime computes the symbols that the protocol page specifies. Their indexes
 * come from floating-point arithmetic, so one engine that rounds differently would break sketches.
 */
import { execFile } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import test from 'tape'
import { digestOf, SecondSketch } from '../../lib/protocol/spec/second-sketch.js'
import { offer, writersOf } from '../../lib/protocol/spec/sketching-store.js'
import { bundle, host, root, served, skipBrowser } from '../../support/chromium.js'
import { deadlineMs } from '../../support/deadline.js'
import { lack } from '../../support/lack.js'
import { scratchFolder } from '../../support/scratch.js'
import { browserOf, skipFirefox, tabAt } from '../page/tabs.js'

const count = 2_048
const items = writersOf(count).map((id) => `${id} 1 3-3\n`)
const x = digestOf(items)
const [first, all] = [8, count].map((size) => new SecondSketch(items, [{ x }, offer], size).send())
const expected = JSON.stringify({ x, sums: all?.sums, tally: first?.tally })

const { code } = await bundle({
  resolveDir: root,
  contents: `import { symbolsOf } from './test/lib/protocol/spec/sketching-store.ts'
    console.log(globalThis.symbols = JSON.stringify(symbolsOf(${count})))`
})

const bin = join(root, 'test/system/runtimes/node_modules/.bin')
const commands = { Node: [process.execPath], Bun: [join(bin, 'bun'), '--no-install'], Deno: [join(bin, 'deno'), 'run'] } as const

for (const [name, [command, ...words]] of Object.entries(commands)) {
  const skip = lack(existsSync(command) ? null : `${name} is not installed: npm ci --prefix test/system/runtimes`)
  test(`sends the specified symbols when a store runs in ${name}`, { skip }, async (t) => {
    const cwd = scratchFolder()
    const env = { ...process.env, DO_NOT_TRACK: '1', DENO_NO_UPDATE_CHECK: '1', DENO_DIR: join(cwd, 'cache') }
    writeFileSync(join(cwd, 'symbols.mjs'), code)
    const { stdout } = await promisify(execFile)(command, [...words, 'symbols.mjs'], { cwd, env, timeout: deadlineMs })
    t.equal(stdout.trim(), expected)
  })
}

for (const [kind, skip] of [['chromium', skipBrowser], ['firefox', skipFirefox]] as const) {
  test(`sends the specified symbols when a store runs in ${kind}`, { skip }, async (t) => {
    const browser = await browserOf(t, kind)
    const port = await served(t, {
      '/': { type: 'text/html; charset=utf-8', text: '<!doctype html><script type="module" src="/page.js"></script>' },
      '/page.js': { type: 'text/javascript', text: code }
    })
    const tab = await tabAt(browser, `http://${host}:${port}`)
    t.equal(await tab.evaluate('symbols'), expected)
  })
}
