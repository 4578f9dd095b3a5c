/**
 * Under `--permission`, Node forbids the syncs that a journal needs.
 */
import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import test from 'tape'
import { env, program } from '../support/built.js'
import { deadlineMs } from '../support/deadline.js'
import { scratchFolder } from '../support/scratch.js'

test('refuses a journal at the start, with advice, when Node runs with --permission', (t) => {
  const folder = scratchFolder()
  const flags = ['--permission', '--allow-fs-read=*', '--allow-fs-write=*', '--allow-net']
  const words = [...flags, program, 'host', '--host', 'alpha', '--journal', folder, '--listen', 'tcp://127.0.0.1:0']
  const { status, stderr } = spawnSync(process.execPath, words, { env, encoding: 'utf8', timeout: deadlineMs })
  t.match(stderr, /fsync.*--permission.*without that flag/)
  t.deepEqual([status, readdirSync(folder)], [2, []])
  t.end()
})
