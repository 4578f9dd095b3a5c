/**
 * Runs the recipe for files of docs/addons/social-recipes.md and example/social, over HTTP and with
 * ssb-blobs.
 */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createRequire } from 'node:module'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { buildSync } from 'esbuild'
import test, { type Test } from 'tape'
import type { Plugin } from '../../../addons/entries/secret-stack.js'
import { createGroups, type Groups } from '../../../addons/entries/groups.js'
import { records } from '../../../addons/entries/records.js'
import { blockWith, root } from '../../docs/pages.js'
import { lack } from '../../support/lack.js'
import { scratchFolder } from '../../support/scratch.js'
import { dial, ssb, started } from './support.js'

type Attachment = { key: string; hash: string; size: number; type: string }
type Recipe = {
  upload(storage: unknown, file: Blob): Promise<Attachment>
  download(storage: unknown, attachment: Attachment): Promise<Blob>
  sendPhoto(groups: Groups, id: string, storage: unknown, file: Blob): Promise<void>
  urlOf(storage: unknown, row: unknown): Promise<string>
  httpStorage(base: string): unknown
  blobStorage(blobs: unknown): unknown
}

const modules = join(root, 'test/system/ssb/node_modules')
const skip = lack(existsSync(join(modules, 'ssb-blobs')) ? null : 'ssb-blobs is not installed: npm ci --prefix test/system/ssb')
const load = createRequire(modules)
const photo = randomBytes(200_000)
const file = new Blob([photo], { type: 'image/jpeg' })

const example = (name: string): string => readFileSync(join(root, 'example/social', name), 'utf8')

function loadRecipe(): Recipe {
  const folder = scratchFolder()
  const files = {
    'files.js': example('files.js'),
    'photos.js': blockWith('docs/addons/social-recipes.md', "from './files.js'"),
    'http.js': example('http-storage.js'),
    'blobs.js': example('blob-storage.js')
  }
  const names = Object.keys(files)
  for (const [name, code] of Object.entries(files)) writeFileSync(join(folder, name), code)
  const outfile = join(folder, 'recipe.cjs')
  buildSync({
    stdin: { contents: names.map((name) => `export * from './${name}'`).join('\n'), resolveDir: folder },
    alias: { 'pull-gossip/records': join(root, 'addons/entries/records.ts') },
    nodePaths: [modules],
    platform: 'node',
    bundle: true,
    outfile
  })
  return load(outfile) as Recipe
}

const recipe = (skip ? null : loadRecipe()) as Recipe
const isPhoto = async (blob: Blob): Promise<boolean> => photo.equals(Buffer.from(await blob.arrayBuffer()))
const failureOf = (promise: Promise<unknown>): Promise<string> => promise.then(() => 'no error', String)

/** Stores files under /files. It refuses /full, and answers other paths with a page. */
async function startServer(t: Test): Promise<{ files: Map<string, Buffer>; storageAt: (path: string) => unknown }> {
  const files = new Map<string, Buffer>()
  const server = createServer((request, response) =>
    void buffer(request).then((body) => {
      const [, folder, hash = ''] = request.url?.split('/') ?? []
      if (folder === 'files' && request.method === 'PUT') files.set(hash, body)
      const answer = request.method === 'PUT' ? '' : files.get(hash) ?? '<!doctype html>'
      response.writeHead(folder === 'full' ? 507 : 200, { 'content-length': answer.length, connection: 'close' }).end(answer)
    })
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  return { files, storageAt: (path) => recipe.httpStorage(`http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`) }
}

test('writes a row only when the server has the encrypted photo, and shows it', { skip }, async (t) => {
  const { files, storageAt } = await startServer(t)
  const groups = await createGroups({ folder: scratchFolder() })
  t.teardown(() => groups.close())
  const id = await groups.create()
  t.match(await failureOf(recipe.sendPhoto(groups, id, storageAt('/full'), file)), /507/)
  t.match(await failureOf(recipe.sendPhoto(groups, id, storageAt('/app'), file)), /has not kept/)
  await recipe.sendPhoto(groups, id, storageAt('/files'), file)
  const rows = records(await groups.open(id), 'chat/').value
  const shown = await (await fetch(await recipe.urlOf(storageAt('/files'), rows[0]))).blob()
  t.deepEqual([rows.length, shown.type, await isPhoto(shown)], [1, 'image/jpeg', true])
  t.deepEqual([...files.values()].map((bytes) => bytes.includes(photo.subarray(0, 16))), [false])
})

test('refuses a changed file and a wrong row, and gives no type that runs scripts', { skip }, async (t) => {
  const { files, storageAt } = await startServer(t)
  const storage = storageAt('/files')
  const sent = await recipe.upload(storage, new Blob(['hello'], { type: 'audio/webm;codecs=opus' }))
  const download = (fields = {}): Promise<Blob> => recipe.download(storage, { ...sent, ...fields })
  t.equal((await download()).type, 'audio/webm')
  t.equal((await download({ type: 'image/png;a=b,text/html' })).type, 'image/png')
  for (const type of ['image/svg+xml', 'text/html', 'image/png+xml', 'image/png,text/html', null])
    t.equal((await download({ type })).type, 'application/octet-stream', String(type))
  for (const fields of [{ hash: '../logout' }, { size: 2 ** 31 }, { size: null }])
    t.match(await failureOf(download(fields)), /no valid/)
  files.set(sent.hash, randomBytes(sent.size))
  t.match(await failureOf(download()), /damaged/)
  files.set(sent.hash, randomBytes(sent.size + 1))
  t.match(await failureOf(download()), /too long/)
  t.match(await failureOf(recipe.upload(storage, new Blob([Buffer.alloc(25_000_001)]))), /over 25000000/)
})

test('fetches a photo from a peer with ssb-blobs, and refuses one that is too large', { skip }, async (t) => {
  const start = () =>
    started(t, ssb.bare([load('ssb-blobs') as Plugin], { version: 6, keys: ssb.generate(), path: scratchFolder() }))
  const peers = await Promise.all([start(), start()])
  const [ann, bob] = peers.map((peer) => recipe.blobStorage(Reflect.get(peer, 'blobs')))
  const sent = await recipe.upload(ann, file)
  await dial(...peers)
  t.ok(await isPhoto(await recipe.download(bob, sent)))
  t.match(await failureOf(recipe.upload(ann, new Blob([Buffer.alloc(5 << 20)]))), /blobs\.max/)
})
