/**
 * Builds, packs and installs the package as its users do, so that tests run what users get.
 */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { linkFolder } from './link-folder.mjs'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** An npm that npm started would take the settings of this project for its own. */
export const cleanEnv = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.toLowerCase().startsWith('npm_')))

/** Runs a command line and gives its output. The error of one that fails holds all that it wrote. */
export function sh(command, cwd = root, env = cleanEnv) {
  const { status, stdout, stderr } = spawnSync(command, { cwd, env, shell: true, encoding: 'utf8', timeout: 400_000 })
  assert.equal(status, 0, `${command}\n${stdout}${stderr}`)
  return stdout
}

/** Builds dist and packs it. Gives the path of the tarball. */
export function pack(folder) {
  sh('node scripts/build.mjs')
  const [{ filename }] = JSON.parse(sh(`npm pack --ignore-scripts --json --pack-destination ${JSON.stringify(folder)}`))
  return join(folder, filename)
}

/** Installs a package into an empty project: a tarball, or whatever npm takes. Gives the folder of the installed package. */
export function install(what, project, options = '--offline') {
  const { NPM_CERTIFICATES: certificates, TARBALL: packed, PROGRAM: program } = cleanEnv
  const installed = join(project, 'node_modules/pull-gossip')
  mkdirSync(project, { recursive: true })
  if (what === packed && program !== undefined) {
    // npm has installed this tarball for all tests (test/run.mjs). Tests may write into the project's own files.
    const shared = join(dirname(program), '../..')
    cpSync(join(shared, '../..'), project, { recursive: true, verbatimSymlinks: true, filter: (path) => path !== shared })
    linkFolder(shared, installed)
    return installed
  }
  writeFileSync(join(project, 'package.json'), JSON.stringify({ private: true }))
  // The dependency comes from this checkout, so that no registry is needed.
  const [ws] = JSON.parse(sh(`npm pack --ignore-scripts --json ${JSON.stringify(join(root, 'node_modules/ws'))}`, project))
  sh(
    `npm install ${options} --no-audit --no-fund ${JSON.stringify(what)} ./${ws.filename}`,
    project,
    certificates ? { ...cleanEnv, NODE_EXTRA_CA_CERTS: certificates } : cleanEnv
  )
  const { packages } = JSON.parse(readFileSync(join(project, 'node_modules/.package-lock.json'), 'utf8'))
  assert.deepEqual(Object.keys(packages), ['node_modules/pull-gossip', 'node_modules/ws'], 'more was installed than is needed')
  return installed
}
