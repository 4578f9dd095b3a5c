/**
 * Tests that confirmed writes survive SIGKILL after a real file system has been full for a while.
 */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import test from 'tape'
import { deadlineMs } from '../../../support/deadline.js'
import { slow } from '../../../support/slow.js'
import { smallDisk } from '../../../support/small-disk.js'
import { roomsOn } from './rooms.js'

const cwd = fileURLToPath(new URL('.', import.meta.url))

for (const storage of ['LevelDB', 'files']) {
  for (const durable of ['batch', 'sync'] as const) {
    test(
      `keeps the confirmed writes of all rooms when it is killed after a full disk: ${storage}, ${durable}`,
      slow,
      async (t) => {
        const disk = smallDisk(t, '8m')
        if (disk === null) return
        const args = ['--import', 'tsx', 'child.ts', disk, storage, durable]
        const { signal, stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8', timeout: deadlineMs })
        if (signal !== 'SIGKILL') return t.fail(`the writes did not resume: ${stderr}`)
        const confirmed = stdout.trim().split('\n').map((line) => line.split(' '))
        const { rooms, close } = await roomsOn(disk, storage, durable)
        let kept = 0
        for (const [room = '', name = ''] of confirmed) {
          const store = await rooms.open(room)
          if (typeof store.register(name).value === 'string') kept += 1
          await store.close()
        }
        await close()
        t.ok(confirmed.length > 300)
        t.equal(kept, confirmed.length)
      }
    )
  }
}
