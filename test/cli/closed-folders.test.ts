/**
 * Tests an operator's commands on folders that their user may not enter.
 */
import { spawnSync } from 'node:child_process'
import { chmodSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import test from 'tape'
import { lack } from '../support/lack.js'
import { scratchFolder } from '../support/scratch.js'
import { slow } from '../support/slow.js'

const skip = lack(process.platform === 'win32' ? 'Windows has no modes' : null)

// This needs a process of its own, because some calls of the system ask for the real user, and not the effective one.
const commands = `
import { operate } from '${new URL('../../addons/entries/club-server.ts', import.meta.url).href}'
import { backUpJournal } from '${new URL('../../cli/commands/journal-backup.ts', import.meta.url).href}'
process.chdir(process.argv[1])
if (process.getuid() === 0) process.setuid(65_534)
const show = (result) => result.then(() => console.log('done'), ({ message }) => console.log(message))
await show(backUpJournal('closed', { to: 'copies/closed' }))
await show(backUpJournal('device', { to: 'copies/device' }))
await show(operate(['members', '--data', 'closed']))
`

test('says that permission is lacking, and makes no partial backup, when a folder is closed', { ...slow, skip }, (t) => {
  const top = scratchFolder()
  for (const name of ['closed/journal', 'closed/running.json', 'device/journal', 'device/groups/journal']) {
    mkdirSync(dirname(join(top, name)), { recursive: true })
    writeFileSync(join(top, name), '{}')
  }
  mkdirSync(join(top, 'copies'))
  for (const name of ['.', 'copies', 'device', 'device/journal']) chmodSync(join(top, name), 0o777)
  const closed = ['closed', 'device/groups'].map((name) => join(top, name))
  for (const path of closed) chmodSync(path, 0)
  const args = ['--import', 'tsx', '--input-type=module', '--eval', commands, top]
  const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' })
  for (const path of closed) chmodSync(path, 0o700)
  const [ofStore = stderr, ofDevice = stderr, ofClub = stderr] = stdout.split('\n')
  t.match(ofStore, /permission denied/)
  t.match(ofDevice, /permission denied.*groups/)
  t.deepEqual(readdirSync(join(top, 'copies')), [])
  t.match(ofClub, /as the user who runs the pub/)
  t.end()
})
