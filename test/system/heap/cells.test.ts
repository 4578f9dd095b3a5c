/**
 * Measures the memory of a cell: the heap of a separate process after a full garbage collection.
 */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import test from 'tape'
import { argsOf } from '../../support/program.js'

/** The output of test/system/heap/heap.ts. */
type Figures = {
  cells: number
  first: number
  second: number
  own: number
  rewritten: number
  hotAuthor: number
  unknownKind: number
}

test('uses at most 120 bytes of heap for a counter cell with a 16-byte name, and frees superseded changes', async (t) => {
  const args = ['--expose-gc', ...argsOf('test/system/heap/heap.ts'), '200000']
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 120_000 })
  const { cells, first, second, own, rewritten, hotAuthor, unknownKind } = JSON.parse(stdout) as Figures
  t.equal(cells, 200_000)
  t.comment(
    `learnt: ${first} bytes a cell; a second author of the same names: ${second}; written here: ${own}; rewritten often: ${rewritten} more`
  )
  t.ok(first <= 120, `${first} bytes for a cell learnt from a peer`)
  t.ok(own <= 120, `${own} bytes for a cell written here`)
  t.ok(second <= first, `${second} bytes for a second author's cell of the same name`)
  t.ok(rewritten <= second, `${rewritten} bytes more for a cell written again: the dead are never more than the living`)
  t.ok(hotAuthor <= 2_000, `${hotAuthor} bytes for an author with one cell that it wrote 500 times`)
  t.ok(
    unknownKind <= 1_200,
    `${unknownKind} bytes for a kind of one cell: a peer may name as many as unknownBytesMax has room for`
  )
})
