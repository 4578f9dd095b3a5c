/**
 * Tests how the benchmark tells the CPU of other programs from its own, on a made-up /proc.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { LoadMeter } from '../../bench/load.js'
import { scratchFolder } from '../support/scratch.js'

/** `ended` are the ticks of the children for which the process has waited. */
type Process = { pid: number; parent: number; ticks: number; ended?: number }

function describe(proc: string, busy: number, idle: number, processes: Process[]): Promise<void> {
  rmSync(proc, { recursive: true, force: true })
  for (const { pid, parent, ticks, ended = 0 } of processes) {
    mkdirSync(join(proc, String(pid)), { recursive: true })
    writeFileSync(join(proc, `${pid}/stat`), `${pid} (a (b) c) S ${parent} 0 0 0 0 0 0 0 0 0 ${ticks} 0 ${ended} 0 20 0\n`)
  }
  writeFileSync(join(proc, 'stat'), `cpu  ${busy} 0 0 ${idle} 0 0 0 0 0 0\ncpu0 1 1 1 1\n`)
  return Promise.resolve()
}

test('counts only other programs as load, when the benchmark has children, grandchildren and ended children', async (t) => {
  const proc = join(scratchFolder(), 'proc')
  const meter = new LoadMeter(proc, 7)
  await describe(proc, 500, 500, [{ pid: 7, parent: 1, ticks: 100 }, { pid: 20, parent: 1, ticks: 400 }])
  await meter.during(() =>
    describe(proc, 1_400, 600, [
      { pid: 7, parent: 1, ticks: 200, ended: 150 },
      { pid: 8, parent: 7, ticks: 300 },
      { pid: 3, parent: 8, ticks: 100 },
      { pid: 20, parent: 1, ticks: 650 }
    ])
  )
  t.equal(meter.load, 0.25)
})

test('calls the load unknown when the system has no /proc', async (t) => {
  const meter = new LoadMeter(join(scratchFolder(), 'none'))
  await meter.during(() => Promise.resolve())
  t.equal(meter.load, 'unknown')
})
