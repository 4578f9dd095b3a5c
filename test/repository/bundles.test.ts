/**
 * Tests that a page's bundle has no code of the features that the page does not import.
 */
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import test from 'tape'
import { slow } from '../support/slow.js'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** The files of each feature. */
const features = {
  rooms: /^addons\/rooms\//,
  handover: /^addons\/(journal\/tabs\/(lock-handover|tab-activity)|rooms\/page\/start-takeover)\.ts/,
  packs: /^addons\/journal\/tabs\/(packed-journal|entry-packs)/,
  kept: /^addons\/node\/browser\/kept\//,
  takeover: /^addons\/rooms\/page\/takeover-/,
  encryption: /^addons\/private\//,
  groups: /^addons\/groups\//,
  admission: /^addons\/admission\//,
  pub: /^addons\/admission\/(?!(messages|requests|token)\.ts)/,
  postgres: /^addons\/postgres\//,
  records: /^addons\/records\//,
  signed: /^(addons\/signed\/|lib\/protocol\/signed\/kept-follows)/,
  graph: /^addons\/signed\/(follow-graph|graph-|follow-reach)/,
  server: /^addons\/(client\/server|rooms\/clients|journal\/file)\//
}

const pages: [names: string, file: string, expected: (keyof typeof features)[]][] = [
  ['createClient', 'entries/client', []],
  ['createNode, createStore, openJournal', 'entries/browser', []],
  ['keepNode', 'entries/browser', ['handover', 'packs', 'kept']],
  ['createRooms', 'rooms/page/index', ['rooms', 'packs']],
  ['createRooms, allParts', 'rooms/page/index', ['rooms', 'packs']],
  ['createRooms, takeover', 'rooms/page/index', ['rooms', 'handover', 'packs', 'takeover']],
  ['records', 'entries/records', ['records']],
  ['signed, createKeys', 'entries/signed', ['signed']],
  ['signed, followGraph', 'entries/signed', ['signed', 'graph']],
  ['openGroup', 'entries/private', ['encryption']],
  ['createGroups', 'groups/page/index', ['rooms', 'handover', 'packs', 'encryption', 'groups', 'admission']]
]

/** Returns the files whose code is left after tree shaking. */
async function filesIn(contents: string): Promise<string[]> {
  const options = { absWorkingDir: root, format: 'esm', bundle: true, minify: true, write: false, metafile: true } as const
  const { metafile } = await build({ ...options, target: 'es2022', stdin: { contents, resolveDir: root, loader: 'ts' } })
  const inputs = Object.values(metafile.outputs).flatMap((output) => Object.entries(output.inputs))
  return inputs.filter(([, { bytesInOutput }]) => bytesInOutput > 0).map(([file]) => file)
}

for (const [names, file, expected] of pages) {
  test(`bundles no other feature when a page imports ${names}`, slow, async (t) => {
    const files = await filesIn(`export { ${names} } from './addons/${file}.js'`)
    const found = Object.entries(features).filter(([, pattern]) => files.some((file) => pattern.test(file)))
    t.deepEqual(found.map(([feature]) => feature), expected)
  })
}
