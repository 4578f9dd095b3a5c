/**
 * Runs the suite on sorts of your choice, each as `MODE:OPEN_ROOMS`. With 0 rooms, hosts are single stores.
 *
 *     CASE=settled node --import tsx test/promises/run.ts plain:200 signed:1 group:0
 */
import { testPromises } from './suite.js'
import type { Mode } from './world/sort.js'

for (const name of process.argv.slice(2)) {
  const [, mode, openRooms] = /^(plain|signed|group):(\d+)$/.exec(name) ?? []
  if (mode === undefined) throw new Error(`"${name}" is no sort: write plain, signed or group, a colon, and a number of rooms`)
  testPromises({ name, mode: mode as Mode, openRooms: Number(openRooms) })
}
