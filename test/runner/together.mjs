/**
 * Runs the files of tests that it is given, as they were compiled, one after the other in this process: most of them take less time than a process
 * takes to start and to compile the same library once more.
 *
 * Before each it writes the file's name and when it began (test/runner/tap.mjs reads that). A file is loaded when its turn has come; one that cannot be
 * loaded has failed, and the next one begins.
 */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

const { COMPILED: folder } = process.env
const { whole: test } = createRequire(import.meta.url)(join(folder, 'tape/index.cjs'))

function begin([file, ...others]) {
  if (file === undefined) return
  test(file, async (t) => {
    t.comment(`at ${Math.round(performance.now())} ms`)
    try {
      await import(pathToFileURL(join(folder, file.replace(/\.ts$/, '.js'))).href)
    } finally {
      begin(others)
    }
  })
}

begin(process.argv.slice(2))
