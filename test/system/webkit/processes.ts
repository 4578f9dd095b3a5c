/**
 * Runs a program of WebKitGTK on its own virtual screen, with an empty home folder. Debian's packages
 * are webkit2gtk-driver, xvfb and fonts-dejavu-core.
 */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import type { Test } from 'tape'
import { inTime } from '../../support/chromium.js'
import { lack } from '../../support/lack.js'
import { scratchFolder } from '../../support/scratch.js'

export const driverPath = '/usr/bin/WebKitWebDriver'
export const browserPath =
  ['x86_64', 'aarch64'].map((cpu) => `/usr/lib/${cpu}-linux-gnu/webkit2gtk-4.1/MiniBrowser`).find(existsSync) ?? ''
const screenPath = '/usr/bin/Xvfb'

const isInstalled = [driverPath, browserPath, screenPath].every(existsSync)
export const skip = lack(isInstalled ? null : 'there is no WebKit; `.ci/run webkit` installs it on Debian')

/** Makes the browser print each line of its console. */
export const consoleFlag = '--enable-write-console-messages-to-stdout=true'

export type WebKit = {
  /** The lines of the console so far. */
  lines: string[]
  /** Kills the process that serves IndexedDB and the network, as iOS does when memory is short. */
  loseStorage(): void
}

/** Starts a program that ends with the test, together with all its descendants. */
export async function startWebKit(t: Test, program: string, args: string[]): Promise<WebKit> {
  // Xvfb chooses a free display, and prints its number when it is ready.
  const screen = spawn(screenPath, ['-displayfd', '1', '-screen', '0', '1280x1024x24', '-nolisten', 'tcp'], {
    stdio: ['ignore', 'pipe', 'ignore']
  })
  t.teardown(() => stop(screen, 'SIGTERM'))
  const [display] = await inTime('Xvfb had a display', once(screen.stdout, 'data'))
  const env = {
    PATH: process.env['PATH'],
    HOME: scratchFolder(),
    DISPLAY: `:${Number(display)}`,
    LANG: 'C.UTF-8',
    NO_AT_BRIDGE: '1',
    WEBKIT_DISABLE_COMPOSITING_MODE: '1'
  }
  const child = spawn(program, args, { env, stdio: ['ignore', 'pipe', 'pipe'] })
  // Pages end before their servers and their screen. `t.teardown` can only append.
  const { _teardown: teardowns } = t as Test & { _teardown: (() => unknown)[] }
  teardowns.unshift(() => stop(child, 'SIGKILL'))

  const lines: string[] = []
  for (const input of [child.stdout, child.stderr]) createInterface({ input }).on('line', (line) => lines.push(line))
  return {
    lines,
    loseStorage() {
      const pid = descendantsOf(child.pid as number).find((one) => readProc(one, 'cmdline').includes('WebKitNetworkProcess'))
      if (pid === undefined) throw new Error('this browser has no storage process')
      process.kill(pid, 'SIGKILL')
    }
  }
}

async function stop(child: ChildProcess, signal: NodeJS.Signals): Promise<void> {
  if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return
  // Parents come first, or they would replace their children.
  for (const pid of [child.pid, ...descendantsOf(child.pid)]) {
    try {
      process.kill(pid, signal)
    } catch {} // It has ended with its parent.
  }
  await once(child, 'exit')
}

function descendantsOf(ancestor: number): number[] {
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger)
  const parents = new Map(pids.map((pid) => [pid, Number(/^PPid:\s*(\d+)/m.exec(readProc(pid, 'status'))?.[1])]))
  const below = (parent: number): number[] =>
    pids.filter((pid) => parents.get(pid) === parent).flatMap((pid) => [pid, ...below(pid)])
  return below(ancestor)
}

/** Returns '' for a process that has ended. */
function readProc(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8')
  } catch {
    return ''
  }
}
