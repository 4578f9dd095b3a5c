/**
 * Tests that the manual and the examples follow the advice on hot reloads of docs/addons/frameworks.md.
 */
import { readFileSync } from 'node:fs'
import test from 'tape'
import { manual, root } from './pages.js'

/** Blocks in TypeScript are programs for Node. */
const isForPages = (language: string): boolean => ['js', 'jsx', 'html', 'vue'].includes(language)

const exampleOf = (path: string): string => readFileSync(`${root}example/${path}`, 'utf8')

test("keeps each client and node that a page's module creates in globalThis", (t) => {
  const blocks = manual.flatMap(({ blocks: own }) => own).filter(({ language }) => isForPages(language)).map(({ text }) => text)
  const modules = [...blocks, exampleOf('site/page.js'), exampleOf('leaderboard/app.jsx')]
    .filter((text) => /from 'pull-gossip\/(client|browser)'/.test(text))
  const lines = modules.flatMap((text) => text.match(/^ {0,2}const .*\bcreate(Client|Node)\(.*/gm) ?? [])
  t.ok(lines.length > 5)
  // A shared worker is not reloaded, and creates its node in a function.
  t.deepEqual(lines.filter((line) => !/globalThis\.gossip\w+ \?\?= |\{ journal,/.test(line)), [])
  t.end()
})

test('lets git ignore the journal of each server that runs beside Vite', (t) => {
  const withVite = manual.filter(({ blocks }) => blocks.some(({ text }) => /^npx vite$/m.test(text)))
  const leaderboard = { path: 'example/leaderboard/server.mjs', text: exampleOf('leaderboard/server.mjs') }
  const journals = [...withVite, leaderboard].flatMap(({ path, text }) =>
    [...text.matchAll(/listen: .*\s+journal: '(\w+)'/g)].map(([, folder]) => ({
      path,
      isIgnored: text.includes(`echo /${folder}/ >> .gitignore`)
    }))
  )
  t.ok(journals.length > 1)
  t.deepEqual(journals.filter(({ isIgnored }) => !isIgnored), [])
  t.end()
})
