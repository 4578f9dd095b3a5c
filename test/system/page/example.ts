/**
 * Runs `npm start` in a copy of an example that has the packed package.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, symlinkSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Test } from 'tape'
import { inTime, root } from '../../support/chromium.js'
import { linkFolder } from '../../support/link-folder.mjs'
import { until } from '../../support/nodes.js'
import { openToday } from '../../support/released.js'
import { scratchFolder } from '../../support/scratch.js'
import type { Source } from '../dumps/dumps.js'

const copies = scratchFolder()

/** Where the examples' other dependencies are installed. */
const runtimes = 'test/system/runtimes'
const projects = { esbuild: '', valibot: '', ws: '', 'pull-stream': '', react: runtimes, 'react-dom': runtimes }

export type Example = {
  url: string
  folder: string
  /** Returns all that the example has printed. */
  log: () => string
  /** Acts like Ctrl-C, unless it gets another signal. */
  stop: (signal?: NodeJS.Signals) => Promise<void>
  /** Freezes the server, whose connections stay open. Returns a function that lets it go on. */
  freeze: () => () => void
}

/** Copies the example and the package once. Links the other dependencies, so that no registry is needed. */
export function installed(example: string, released?: Source): string {
  const folder = join(copies, example + (released?.version ?? ''))
  if (existsSync(folder)) return folder
  const filter = (path: string): boolean => !['node_modules', 'data'].includes(basename(path))
  cpSync(join(released?.examples ?? join(root, 'example'), example), folder, { recursive: true, filter })
  linkFolder((released?.project ?? openToday()).path(''), join(folder, 'node_modules/pull-gossip'))
  for (const [name, project] of Object.entries(projects)) {
    symlinkSync(join(root, project, 'node_modules', name), join(folder, 'node_modules', name), 'junction')
  }
  return folder
}

/** Starts a folder of `example`, without the step that installs. `args` is its port, or all its arguments. */
export async function startExample(
  t: Test,
  example: string,
  args: string | string[] = '0',
  released?: Source
): Promise<Example> {
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^npm_/i.test(name)))
  const words = ['start', '--ignore-scripts', '--no-update-notifier', '--', ...[args].flat()]
  const folder = installed(example, released)
  const npm = spawn('npm', words, { cwd: folder, env, detached: true })
  let [text, isOver] = ['', false]
  for (const stream of [npm.stdout, npm.stderr]) stream.on('data', (chunk) => (text += String(chunk)))
  const ended = once(npm, 'close').then(() => (isOver = true))
  const send = (signal: NodeJS.Signals): void => void (isOver || process.kill(-(npm.pid as number), signal))
  const stop = async (signal: NodeJS.Signals = 'SIGINT'): Promise<void> => {
    send('SIGCONT')
    send(signal)
    await inTime('the example had stopped', ended)
  }
  const freeze = (): () => void => {
    send('SIGSTOP')
    return () => send('SIGCONT')
  }
  t.teardown(() => stop())
  await until('the example had started', () => isOver || /^open .*\n/m.test(text))
  const [, url] = /^open (.*)/m.exec(text) ?? []
  if (url === undefined) throw new Error(`the example did not start:\n${text}`)
  return { url, folder, log: () => text, stop, freeze }
}
