/**
 * A sample of the position up to which `pull-gossip count` has counted a rotated log.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { appendFileSync, realpathSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { withHost } from '../../addons/journal/renew/folders.js'
import { env, program } from '../../support/built.js'
import { eventually } from '../../support/deadline.js'
import { inThread } from '../../support/thread.js'
import type { Sample } from './sample.js'

/** The register of a log's position. Its name is stored too, so this does not ask the program for it. */
function registerOf(log: string): string {
  return `position/alpha/${createHash('sha256').update(JSON.stringify([log, 'app', 'status'])).digest('hex').slice(0, 24)}`
}

/** Runs a host, and counts the log twice: after four more lines, and after five more with a rotation among them. */
async function countNine(file: string, folder: string, first: number): Promise<void> {
  const log = join(folder, 'app.log')
  let next = first
  const append = (lines: number): void => {
    for (let i = 0; i < lines; i += 1) appendFileSync(log, `{"status":200,"line":${next++}}\n`)
  }
  const host = spawn(process.execPath, [file, 'host', '--host', 'alpha', '--journal', join(folder, 'host')], { env })
  const ended = once(host, 'exit')
  let said = ''
  for (const stream of [host.stdout, host.stderr]) stream.on('data', (text) => (said += String(text)))
  try {
    await eventually(() => said.includes('its socket is') || host.exitCode !== null)
    for (const rotates of [false, true]) {
      append(4)
      if (rotates) {
        renameSync(log, `${log}.1`)
        append(1)
      }
      const { code, err } = await inThread(file, {
        args: ['count', log, '--by', 'status', '--name', 'app', '--host', 'alpha'],
        env
      })
      assert.equal(code, 0, said + err)
    }
  } finally {
    host.kill('SIGTERM')
    await ended
  }
}

export const positions: Sample<{ log: string }> = {
  name: 'count',
  usesProcesses: true,
  async write(project, folder) {
    await countNine(project.path('dist/cli/pull-gossip.js'), folder, 1)
    return { log: join(realpathSync(folder), 'app.log') }
  },
  async check(t, folder, { log }) {
    const journal = join(folder, 'host')
    // The log has another path now. Its inode is new too, as after a restore, so its text must identify it.
    await withHost(journal, {}, (store) => {
      store.register(registerOf(join(realpathSync(folder), 'app.log'))).write(store.register(registerOf(log)).value ?? null)
    })
    await countNine(program, folder, 10)
    t.equal(await withHost(journal, {}, (store) => store.counter('app/200').value), 18, 'each line is counted once')
  }
}
