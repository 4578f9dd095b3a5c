/**
 * Tests that ARCHITECTURE.md names only paths that exist, and leaves out no folder of lib.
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
  const paths = spans.filter((span) => /^(lib|program|test)\/|\.tsx?$/.test(span))
  t.ok(paths.includes('lib/protocol/sync/session.ts'), `${paths.length} paths were found`)
  t.deepEqual(paths.filter((path) => !existsSync(root + path)), [])
  t.end()
})

test('lists the folders of lib and of the protocol, and no others', (t) => {
  const listed = [...map.matchAll(/^( {2}| {4})([\w-]+)\/ /gm)]
    .map(([, indent, name = '']) => indent === '  ' ? `lib/${name}` : `lib/protocol/${name}`)
  t.deepEqual(listed.sort(), [...foldersIn('lib'), ...foldersIn('lib/protocol')].sort())
  t.end()
})
