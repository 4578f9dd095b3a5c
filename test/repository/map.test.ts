/**
 * Tests that ARCHITECTURE.md names only paths that exist, and leaves out no folder of lib or addons.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import test from 'tape'

const root = fileURLToPath(new URL('../..', import.meta.url))
const map = readFileSync(`${root}ARCHITECTURE.md`, 'utf8')

function foldersIn(folder: string): string[] {
  return readdirSync(root + folder, { withFileTypes: true }).filter((one) => one.isDirectory()).map(({ name }) =>
    `${folder}/${name}`
  )
}

test('names only files that exist, by their full path', (t) => {
  const spans = [...map.replace(/^```.*?^```$/gms, '').matchAll(/`([^`]+)`/g)].map(([, span = '']) => span)
  const paths = spans.filter((span) => /^(lib|addons|cli|test)\/|\.tsx?$/.test(span))
  t.ok(paths.includes('lib/protocol/sync/session.ts'), `${paths.length} paths were found`)
  t.deepEqual(paths.filter((path) => !existsSync(root + path)), [])
  t.end()
})

test('lists the folders of lib, the protocol, a session and addons, and no others', (t) => {
  const above: string[] = []
  const listed = [...map.matchAll(/^( *)([\w-]+)\/(?: |$)/gm)].map(([, indent = '', name = '']) => {
    above.splice(indent.length / 2, Infinity, name)
    return above.join('/')
  })
  const folders = ['lib', 'lib/protocol', 'lib/protocol/sync', 'addons'].flatMap(foldersIn)
  t.deepEqual(listed.sort(), ['lib', 'addons', 'cli', ...folders].sort())
  t.end()
})
