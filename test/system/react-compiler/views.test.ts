/**
 * Tests which components of a page React draws again when records change, with and without its Compiler.
 */
import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { buildSync } from 'esbuild'
import test from 'tape'
import { entries } from '../../docs/pages.js'
import { profileOf } from '../../support/browser.js'
import { holds, host, inPage, pageOf, root, served, skip as noChromium } from '../../support/chromium.js'
import { lack } from '../../support/lack.js'

type Babel = { transformSync(source: string, options: object): { code: string } }

const folder = join(root, 'test/system/react-compiler')
const isInstalled = existsSync(join(folder, 'node_modules/babel-plugin-react-compiler'))
const skip = noChromium || lack(isInstalled ? null : "React's Compiler is missing: npm ci --prefix test/system/react-compiler")

/** Throws if the Compiler leaves a component as it is. */
function compile(source: string): string {
  const load = createRequire(join(folder, 'package.json'))
  const plugins = [[load.resolve('babel-plugin-react-compiler'), { panicThreshold: 'all_errors' }]]
  const options = { filename: 'threads.jsx', parserOpts: { plugins: ['jsx'] }, plugins }
  return (load('@babel/core') as Babel).transformSync(source, options).code
}

function scriptOf(contents: string): string {
  const alias = Object.fromEntries(Object.entries(entries()).map(([name, [path = '']]) => [name, path]))
  const { outputFiles } = buildSync({
    stdin: { contents, loader: 'jsx', resolveDir: folder },
    alias: { ...alias, react: join(folder, 'node_modules/react') },
    bundle: true,
    write: false,
    jsx: 'automatic',
    define: { 'process.env.NODE_ENV': '"production"' }
  })
  return outputFiles[0]?.text ?? ''
}

for (const isCompiled of [false, true]) {
  const how = isCompiled ? 'with' : 'without'
  test(`draws only a reply's thread, and only an edited row, ${how} the Compiler`, { skip }, async (t) => {
    const source = readFileSync(join(folder, 'threads.jsx'), 'utf8')
    const port = await served(t, {
      '/': { type: 'text/html', text: '<!doctype html><title>page</title><script type="module" src="/page.js"></script>' },
      '/page.js': { type: 'text/javascript', text: scriptOf(isCompiled ? compile(source) : source) }
    })
    const page = await pageOf(t, await profileOf(t))
    await page.goto(`http://${host}:${port}/`)
    for (const count of [1, 2, 3]) {
      await page.waitForSelector('#soup button')
      await inPage(page, 'takeRenders()')
      await page.click('#soup button')
      await holds(page, `document.querySelector('#soup output').textContent === '${count}'`)
    }
    t.deepEqual(await inPage(page, 'takeRenders()'), ['replies 3', 'reply no. 3', 'reply no. 2'])
    await page.press('#tent input', 'Home')
    await page.keyboard.type('a ')
    t.deepEqual(await inPage(page, 'takeRenders()'), ['title atent', 'title a tent'], 'the caret stays')
  })
}
