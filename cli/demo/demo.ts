/**
 * Defines `pull-gossip demo`, which runs five local hosts: interactively, or once with a check.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Command } from 'commander'
import { parseJson } from '../../lib/base/parse-json.js'
import { exits, Failure, messageOf } from '../common/exit-codes.js'
import { flag, numberFlag } from '../common/flags.js'
import { httpAddress } from '../host/http-address.js'
import type { DemoScreen } from './report.js'
import type { WorkerOptions } from './worker.js'

type DemoFlags = { once?: boolean; verbose?: boolean; corpus?: string; pace?: number; http: string }

/** Adds `demo`, and the hidden command `demo-host` that runs one of its hosts. */
export function demoCommand(program: Command): void {
  program.command('demo').summary('run five hosts, with a web page on which you can cut their links')
    .description(
      'Starts five host processes that count the words of every README and LICENSE under a folder. ' +
        'A page shows the hosts, and lets you cut links and kill hosts. With --once, the demo causes these faults itself. ' +
        'It then compares the counters, sets and registers of each host with a single-process count. ' +
        'The exit code is 0 if they are equal, else 1.'
    )
    .addOption(flag('--once', 'run without a page, and compare the results'))
    .addOption(flag('--verbose', 'with --once, also print each link that begins or ends, and the progress'))
    .addOption(flag('--corpus <folder>', 'the folder with the READMEs and LICENSEs; by default node_modules, if it exists'))
    .addOption(numberFlag('--pace <n>', 'words per second that each host counts; by default 10, with --once 25,000'))
    .addOption(flag('--http <address>', 'the address of the page').default('127.0.0.1:8080'))
    .addHelpText(
      'after',
      `
Examples:
  $ pull-gossip demo
  $ pull-gossip demo --http 0 --pace 500
  $ pull-gossip demo --once --corpus ~/src`
    )
    .action(demo)
  program.command('demo-host <options>', { hidden: true }).action(async (options: string) => {
    if (process.send === undefined) throw new Failure('demo-host is started by demo.', exits.usage)
    const { Worker } = await import('./worker.js')
    new Worker(parseJson(options) as WorkerOptions)
  })
}

async function demo({ once, verbose = false, corpus = defaultCorpus(), pace, http }: DemoFlags): Promise<void> {
  const { DemoScreen } = await import('./report.js')
  const screen = new DemoScreen(process.stdout, verbose)
  try {
    if (once === true) {
      const { runOnce } = await import('./once.js')
      process.exitCode = (await runOnce(screen, corpus, pace ?? 25_000)) ? 0 : exits.failed
    } else {
      await live(screen, corpus, pace ?? 10, http)
    }
  } catch (error) {
    if (error instanceof Failure) throw error
    screen.say(`FAILED: ${messageOf(error)}`)
    process.exitCode = exits.failed
  }
}

async function live(screen: DemoScreen, corpus: string, pace: number, http: string): Promise<void> {
  const { address, port } = httpAddress(http)
  const { LiveDemo } = await import('./live-demo.js')
  const network = new LiveDemo(screen, { corpus, pace, address, port })
  const stopped = new Promise<void>((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => resolve())
  })
  try {
    await Promise.race([network.open().then(() => stopped), stopped])
  } finally {
    await network.close()
  }
}

/** Returns a folder with text on any machine: the nearest node_modules, or this package. */
function defaultCorpus(): string {
  const root = fileURLToPath(new URL('../..', import.meta.url))
  const all = [join(process.cwd(), 'node_modules'), join(root, 'node_modules'), join(root, '..', '..', 'node_modules')]
  return all.find((folder) => existsSync(folder)) ?? root
}
