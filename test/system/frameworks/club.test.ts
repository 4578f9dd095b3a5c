/**
 * Runs Vite's dev server with the configuration of docs/addons/clubs.md, in a project that has a pub's data folder.
 */
import { existsSync, mkdirSync, realpathSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import test from 'tape'
import { pageOf } from '../../docs/pages.js'
import { root } from '../../support/chromium.js'
import { lack } from '../../support/lack.js'
import { freePort } from '../../support/loopback.js'
import { Program } from '../../support/program.js'
import { scratchFolder } from '../../support/scratch.js'

const vite = join(root, 'test/system/frameworks/node_modules/vite/bin/vite.js')
const skip = lack(existsSync(vite) ? null : 'Vite is missing: npm ci --prefix test/system/frameworks')
Program.env = { ...process.env, NO_COLOR: '1' }

test("serves the page and its imports, but nothing of the pub's data folder", { skip }, async (t) => {
  const project = realpathSync(scratchFolder())
  const secrets = ['data/keys.json', 'data/journal/journal', 'data.old/invitation.json', 'backup.tgz']
  const files = {
    'package.json': '{ "type": "module" }',
    'vite.config.js': pageOf('docs/addons/clubs.md').blocks.find(({ text }) => text.includes('strictPort'))?.text ?? '',
    'index.html': '<script type="module" src="page.js"></script>',
    'page.js': "import './club/page/words.js'",
    'club/page/words.js': 'export const words = 1',
    ...Object.fromEntries(secrets.map((name) => [name, '"the secret"']))
  }
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(project, name)), { recursive: true })
    writeFileSync(join(project, name), text)
  }
  const [url] = await new Program(t, vite, project, '--host', '127.0.0.1', '--port', String(await freePort())).says(
    /http:\S+:\d+\//
  )
  const get = async (path: string): Promise<string> => (await fetch(url + path)).text()
  t.match(await get(''), /page\.js/)
  t.match(await get('page.js'), /words\.js/)
  t.match(await get('club/page/words.js'), /words = 1/)
  for (const name of secrets) {
    for (const path of [name, `${name}?raw`, `${name}?import`, `@fs${project}/${name}`])
      t.doesNotMatch(await get(path), /the secret/, path)
  }
})
