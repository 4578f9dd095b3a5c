/**
 * Keeps the script `prepare` out of the tarball's package.json. npm calls this file before it packs,
 * with `hide`, and afterwards, with `restore`.
 *
 * An install from git needs `prepare`. An install from a tarball never runs it, but npm 11 warns of
 * it all the same. If a pack is interrupted, the next one restores the script.
 */
import { readFileSync, writeFileSync } from 'node:fs'

const [shown, hidden] = ['"prepare":', '"prepare-in-a-clone":']
const text = readFileSync('package.json', 'utf8')
writeFileSync('package.json', process.argv[2] === 'hide' ? text.replace(shown, hidden) : text.replace(hidden, shown))
