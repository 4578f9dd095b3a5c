/**
 * Tests the folders that the page's tree asks for.
 */
import test from 'tape'
import type { Folders } from '../../cli/http/routes/folders.js'
import { says } from '../support/built.js'
import { ask, post, read, served } from '../support/requests.js'

test('lists each folder once, across pages and between many names, and none of servers', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  const many = Array.from({ length: 101 }, (_, i) => `a/${i}/`).sort()
  const flat = Array.from({ length: 1_200 }, (_, i) => `b${i}`)
  const names = ['/x', 'a', 'a/', 'a//x', ...many.map((folder) => `${folder}x`), ...flat, 'z/\uffff', 'z/\uffff\uffff']
  await post(port, '/batch', { counts: names.map((name) => [name, 1]) })
  await says(t, ['counter', 'incr', '_server/a/b'])
  const foldersAt = async (query: string): Promise<[string[], boolean]> => {
    const { folders, hasMore } = await read<Folders>(port, `/folders?${query}`)
    return [folders.map(({ prefix, names: size }) => `${prefix} ${size}`), hasMore]
  }
  t.deepEqual(await foldersAt(''), [['/ 1', 'a/ 103', 'z/ 2'], false])
  t.deepEqual(await foldersAt('prefix=_server/'), [[], false])
  const inner = ['a//', ...many]
  t.deepEqual(await foldersAt('prefix=a/'), [inner.slice(0, 100).map((folder) => `${folder} 1`), true])
  t.deepEqual(await foldersAt(`prefix=a/&after=${inner[99]}`), [inner.slice(100).map((folder) => `${folder} 1`), false])
  await ask(port, '/names?prefix=z/', { method: 'DELETE' })
  t.deepEqual(await foldersAt(''), [['/ 1', 'a/ 103'], false])
})
