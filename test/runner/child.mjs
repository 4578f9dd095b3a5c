/**
 * Runs a process of the tests to its end or its deadline, and collects its output.
 */
import { execFileSync, spawn } from 'node:child_process'
import { root } from './plan.mjs'
import { begins, beginsTest } from './tap.mjs'

/** Time limit of each test and step, also if it blocks its process. All histories are ten times as many as a run usually plays. */
const deadlineMs = { usual: 480_000, allHistories: 2_400_000 }
const children = new Set()
/** Windows has no process groups to signal, and the children of a detached process open consoles there. */
const hasGroups = process.platform !== 'win32'

/** Ends a process together with all that it started. */
function kill(child) {
  try {
    if (hasGroups) process.kill(-child.pid, 'SIGKILL')
    else execFileSync('taskkill', ['/pid', String(child.pid), '/t', '/f'], { stdio: 'ignore' })
  } catch {
    child.kill('SIGKILL')
  }
}

const text = (chunks) => Buffer.concat(chunks).toString()

/** Each test and each file restart the deadline. When a file of a shared process begins, `onFile` gets the output so far. */
export function run({ command, args = [], shell = false, env, onFile }) {
  const startedAt = performance.now()
  return new Promise((resolve) => {
    const child = spawn(command, args, { cwd: root, env, shell, detached: hasGroups, stdio: ['ignore', 'pipe', 'pipe'] })
    const [all, out, err] = [[], [], []]
    let late = false
    children.add(child)
    const timer = setTimeout(() => {
      late = true
      kill(child)
    }, env.SHARE === '1' ? deadlineMs.allHistories : deadlineMs.usual)
    const hear = (chunk, ...lists) => lists.forEach((list) => list.push(chunk))
    child.stdout.on('data', (chunk) => {
      hear(chunk, all, out)
      if (begins(chunk) || beginsTest(chunk)) timer.refresh()
      if (begins(chunk)) onFile?.({ out: text(out), err: text(err) })
    })
    child.stderr.on('data', (chunk) => hear(chunk, all, err))
    child.on('error', (error) => hear(Buffer.from(`${error.message}\n`), all, err))
    child.on('close', (code) => {
      clearTimeout(timer)
      children.delete(child)
      resolve({ all: text(all), out: text(out), err: text(err), code, late, ms: Math.round(performance.now() - startedAt) })
    })
  })
}

for (const signal of ['SIGINT', 'SIGTERM']) {
  process.on(signal, () => {
    for (const child of children) kill(child)
    process.exit(1)
  })
}
