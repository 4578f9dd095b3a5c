/**
 * Checks types: all there is, with the newest compiler; what users compile against, and what they copy, with the oldest that we support. The page
 * knows a browser's names instead of Node's, and nobody else sees its types.
 */
import { spawnSync } from 'node:child_process'
import { engine } from './engine.mjs'

// Several checkers would each work out the types that they share.
const newest = (project) => ['node_modules/typescript-7/bin/tsc', '--singleThreaded', '-p', project]

const projects = ['tsconfig.json', 'cli/page', 'example/node.tsconfig.json']

for (const args of [...projects.map(newest), ['scripts/oldest.mjs']]) {
  const { status } = spawnSync(process.execPath, [...engine, ...args], { stdio: 'inherit' })
  if (status !== 0) process.exit(1)
}

// The example is JavaScript, and has other settings than the package. So only what is wrong outside the package counts.
const example = spawnSync(process.execPath, [...engine, ...newest('example/friends.tsconfig.json'), '--pretty', 'false'], {
  encoding: 'utf8'
})
const complaints = (example.stdout + example.stderr).split(/^(?=\S)/m).filter((text) =>
  text !== '' && !/^(lib|addons)\//.test(text)
)
if (complaints.length > 0 || example.status === null) {
  console.error(complaints.join(''))
  process.exit(1)
}
