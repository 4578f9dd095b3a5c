/**
 * Measures how much of the machine's CPU other programs use while the benchmark runs. Only Linux
 * tells that.
 *
 * The kernel counts the CPU time of the whole machine. What this process and its descendants have
 * not used of that time belongs to others.
 */
import { readdirSync, readFileSync } from 'node:fs'

/**
 * The share of all cores that other programs used, from 0 to 1. A result without that measurement
 * has "quiet" or "busy" if the commit that recorded it says so, and otherwise "unknown".
 */
export type Load = number | 'quiet' | 'busy' | 'unknown'

/** On two cores, this is a fifth of one core. */
export const quietLoadMax = 0.1

export function isQuiet(load: Load): boolean {
  return typeof load === 'number' ? load <= quietLoadMax : load === 'quiet'
}

export function loadText(load: Load): string {
  if (load === 'unknown') return 'on a machine whose load is unknown'
  if (typeof load === 'string') return `on a ${load} machine`
  return `on a ${isQuiet(load) ? 'quiet' : 'busy'} machine (other programs used ${Math.round(100 * load)} % of its CPU)`
}

/** Clock ticks of all cores: all that have passed, and those in which other programs ran. */
type Ticks = { all: number; others: number }

export class LoadMeter {
  private readonly sum: Ticks = { all: 0, others: 0 }

  /** `proc` is the folder in which the kernel describes the processes. */
  constructor(private readonly proc = '/proc', private readonly pid = process.pid) {}

  /** The mean load during all work so far. */
  get load(): Load {
    const { all, others } = this.sum
    return all === 0 ? 'unknown' : Math.max(0, Math.round(100 * others / all) / 100)
  }

  /**
   * Does some work, and measures the load meanwhile. Kill your processes only afterwards, because
   * the CPU time of a process that loses its parent counts as that of others.
   */
  async during(work: () => Promise<unknown>): Promise<void> {
    const before = this.ticks()
    await work()
    const after = this.ticks()
    if (before === null || after === null) return
    this.sum.all += after.all - before.all
    this.sum.others += after.others - before.others
  }

  private ticks(): Ticks | null {
    const machine = /^cpu +(.*)/.exec(textOf(`${this.proc}/stat`))?.[1]?.split(' ').map(Number)
    if (machine === undefined) return null
    // The first three are user, nice and system. Interrupts are mostly our own network traffic.
    return { all: sumOf(machine.slice(0, 8)), others: sumOf(machine.slice(0, 3)) - this.ownTicks() }
  }

  /** The CPU time of this process and its descendants, including those that have ended. */
  private ownTicks(): number {
    const processes = readdirSync(this.proc).filter((name) => /^\d+$/.test(name)).map((name) => {
      const fields = textOf(`${this.proc}/${name}/stat`).replace(/^.*\) /s, '').split(' ').map(Number)
      return { pid: Number(name), parent: fields[1], ticks: sumOf(fields.slice(11, 15)) }
    })
    const family = processes.filter(({ pid }) => pid === this.pid)
    for (const { pid } of family) family.push(...processes.filter(({ parent }) => parent === pid))
    return sumOf(family.map(({ ticks }) => ticks))
  }
}

/** Returns nothing if the system has no such file, or if the process has just ended. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, one) => sum + one, 0)
}
