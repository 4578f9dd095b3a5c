/**
 * Tests the program's settings of a database, as far as they need none.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import type { Time } from '../../../lib/base/time.js'
import { failureOf } from '../../../addons/postgres/sql/failures.js'
import { whenDatabaseAnswers } from '../../../cli/groups/database-wait.js'
import { rejection } from '../../addons/rooms/hand.js'
import { env, program } from '../../support/built.js'
import { scratchFolder } from '../../support/scratch.js'

const settings = 'Host=db;Username=app;Password=hush'

function issueIn(cwd: string, journal: string, ...flags: string[]) {
  const words = [program, 'token', 'issue', 'ann', '--journal', journal, ...flags]
  return spawnSync(process.execPath, words, { cwd, env, encoding: 'utf8', timeout: 60_000 })
}

test('makes no folder, and shows no password, when the journal was meant to be a database', (t) => {
  const folder = scratchFolder()
  const references = ['${DATABASE_URL}', '"$(DATABASE_URL)"', '%DATABASE_URL%', '{{ url }}', 'op://vault/db/url', 'undefined']
  for (const journal of [...references, settings, 'host=db user=app', '{"password":"hush"}', 'app:hush@db:5432/app']) {
    const { status, stderr } = issueIn(folder, journal)
    t.equal(status, 2, stderr)
    t.doesNotMatch(stderr, /hush/)
  }
  t.match(issueIn(folder, 'rooms', '--schema', 'staging').stderr, /--schema.*postgres:/)
  t.deepEqual(readdirSync(folder), [])
  t.equal(issueIn(folder, 'pub@2/host=a').status, 0, 'an unusual path still works')
  t.end()
})

test('keeps using such a folder, and warns, when an earlier version has made it', (t) => {
  const folder = scratchFolder()
  for (const journal of ['${DATABASE_URL}', settings]) {
    mkdirSync(join(folder, journal))
    issueIn(folder, journal)
    const { status, stderr } = issueIn(folder, journal)
    t.equal(status, 0)
    t.match(stderr, /in no database/)
    t.doesNotMatch(stderr, /hush/)
  }
  t.end()
})

test('gives up after a minute when its database stays away, and at once when waiting cannot help', async (t) => {
  for (const [code, waitMs] of Object.entries({ ECONNREFUSED: 60_000, '57P03': 60_000, '28P01': 0, '53100': 0 })) {
    let now = 0
    const after: Time['after'] = (ms, run) => {
      now += ms
      run()
      return () => {}
    }
    const failure = failureOf(Object.assign(new Error('no'), { code }), 'db')
    const time = { now: () => now, soon: queueMicrotask, after }
    const opening = whenDatabaseAnswers(() => Promise.reject(failure), { say() {} }, new Promise(() => {}), time)
    t.equal(await rejection(opening), failure.code)
    t.equal(now, waitMs, code)
  }
})
