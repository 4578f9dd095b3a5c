/**
 * Builds the package when npm calls the script `prepare`: for an install from git or from a
 * folder. It skips the build in two cases, and builds whenever it cannot tell.
 *
 * - `npm ci` in a clone needs no build, because the tests and `npm start` compile what they use.
 * - An install from git calls `prepare` twice in one temporary clone. The second call has nothing to do.
 */
import { existsSync, rmSync, writeFileSync } from 'node:fs'

const { npm_command: command, INIT_CWD: typedIn, _PACOTE_NO_PREPARE_: gitInstalls } = process.env
/** False if npm prepares this package for another project, whose own command may be `npm ci`. */
const isOwnCommand = typedIn === process.cwd()
/** npm begins an install from git with an `npm install` in the temporary clone. */
const isFirstOfTwo = isOwnCommand && command === 'install' && gitInstalls !== undefined
const builtMark = 'node_modules/.built-for-git-install'

if (existsSync(builtMark)) {
  rmSync(builtMark)
} else if (!isOwnCommand || command !== 'ci') {
  await import('./build.mjs')
  if (isFirstOfTwo) writeFileSync(builtMark, '')
}
