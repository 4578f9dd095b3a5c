/**
 * Tests `journal renew` and `--generation`. test/docs/program-doc.test.ts runs the steps of docs/operations/years.md.
 */
import { spawnSync } from 'node:child_process'
import { chownSync, readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { buildSync } from 'esbuild'
import test, { type Test } from 'tape'
import { check, renew, type Renewed } from '../../addons/entries/journal.js'
import { exportOf, filesOf, placeOf, withHost } from '../addons/journal/renew/folders.js'
import { hosted, listening, run, says } from '../support/built.js'
import { lack } from '../support/lack.js'

const killed = fileURLToPath(new URL('../addons/journal/renew/killed.ts', import.meta.url))

/** Renews a journal `old` with a count of 5 to `new`. */
async function renewed(t: Test): Promise<{ at: (name: string) => string; generation: string }> {
  const at = placeOf()
  await withHost(at('old'), {}, (store) => store.counter('calls').increment(5))
  const { generation } = JSON.parse(await says(t, ['journal', 'renew', at('old'), '--to', at('new'), '--json'])) as Renewed
  return { at, generation }
}

test('names the generation in the logs of both hosts when one has forgotten it', async (t) => {
  const { at, generation } = await renewed(t)
  const { host: alpha, uri } = await listening(
    t,
    'alpha',
    '--journal',
    at('new'),
    '--generation',
    ` ${generation.toUpperCase()}\r`
  )
  const beta = await hosted(t, 'beta', '--connect', uri)
  await alpha.says(new RegExp(`its generation is ${generation}`))
  await alpha.says(new RegExp(`refused .*"beta" has no generation.*${generation}`))
  await beta.says(new RegExp(`no link to .*"alpha" has the generation ${generation}`))
  t.match(await says(t, ['stats', '--host', 'alpha']), new RegExp(`^generation +${generation}$`, 'm'))
  t.match(await says(t, ['journal', 'check', at('new')]), new RegExp(`^generation +${generation}$`, 'm'))
  const { code, err } = await run(['journal', 'renew', at('new'), '--to', at('newer')])
  t.deepEqual([code, /ERR_LOCKED.*Stop all hosts/.test(err)], [1, true], err)
})

test('names a host when it has written, and its journal is not given', async (t) => {
  const at = placeOf()
  const text = await withHost(at('beta'), { host: 'beta' }, (store) => {
    store.counter('calls').increment()
    return exportOf(store)
  })
  await withHost(at('alpha'), {}, (store) => store.importFrom(text))
  const notesOn = async (...from: string[]): Promise<string> => {
    return (await run(['journal', 'renew', ...from.map(at), '--to', at(`of-${from.length}`)])).err
  }
  t.match(await notesOn('alpha'), /no journal was given for beta:/)
  t.doesNotMatch(await notesOn('alpha', 'beta'), /no journal was given/)
})

test('does not start, and says why, when the generation is mistyped or does not fit the journal', async (t) => {
  const { at, generation } = await renewed(t)
  const before = [at('old'), at('new')].map(filesOf)
  for (
    const [folder, given, message] of [
      ['new', undefined, `the journal has the generation ${generation}`],
      ['old', generation, 'one host on the renewed journal'],
      ['new', generation.slice(0, -1), 'mistyped'],
      ['new', '', 'Give it a value']
    ] as const
  ) {
    const { code, err } = await run(['host', '--host', 'alpha', '--journal', at(folder)], {
      more: { PULL_GOSSIP_GENERATION: given }
    })
    t.ok(code !== 0 && err.includes(message), err)
  }
  t.deepEqual([at('old'), at('new')].map(filesOf), before)
})

test('restores a backup only when it is of the same generation', async (t) => {
  const { at, generation } = await renewed(t)
  const [old, backup] = [await says(t, ['journal', 'export', at('old')]), await says(t, ['journal', 'export', at('new')])]
  t.match((await run(['journal', 'import', at('new')], { input: old })).err, /ERR_IMPORT.*no generation/)
  t.match((await run(['journal', 'import', at('restored'), '--host', 'beta'], { input: backup })).err, new RegExp(generation))
  await says(t, ['journal', 'import', at('restored'), '--host', 'beta', '--generation', generation], backup)
  t.equal(await withHost(at('restored'), { host: 'beta', generation }, (store) => store.counter('calls').value), 5)
})

test('leaves the old journal as it was, and no new one, when it is killed in any step', async (t) => {
  const at = placeOf()
  await withHost(at('old'), {}, (store) => {
    for (let i = 0; i < 12_000; i += 1) store.counter(`n${i}`).increment()
  })
  const before = filesOf(at('old'))
  // One bundle costs a fraction of three starts through tsx.
  buildSync({ entryPoints: [killed], outfile: at('killed.mjs'), bundle: true, platform: 'node', format: 'esm' })
  for (const step of ['read', 'merge', 'write']) {
    const { signal } = spawnSync(process.execPath, [at('killed.mjs'), at('old'), at('new'), step])
    t.deepEqual([signal, (await check(at('new'))).state], ['SIGKILL', 'none'], step)
    t.ok(String(filesOf(at('old'))) === String(before), 'the old folder is unchanged')
  }
  t.deepEqual(readdirSync(at('new')), ['journal.new', 'lock'], 'the last kill was in the middle of the file')
  t.equal((await renew({ from: at('old'), to: at('new') })).cells, 12_000)
})

const asRoot = { skip: lack(process.geteuid?.() === 0 ? null : 'only root may give a file away') }

test('names the owner of the new journal when root has given it away', asRoot, async (t) => {
  const at = placeOf()
  await withHost(at('old'), {}, (store) => store.counter('calls').increment())
  for (const path of [at('old'), at('old/journal')]) chownSync(path, 61_011, 61_011)
  t.match((await run(['journal', 'renew', at('old'), '--to', at('new')])).err, /61011.*chown/)
})
