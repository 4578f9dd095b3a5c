/**
 * Tests that the Python recipe prints its documented output against a `pull-gossip host`, even
 * while that host is killed.
 */
import { spawn, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import test from 'tape'
import { hosted } from '../support/built.js'
import { lack } from '../support/lack.js'
import { served } from '../support/requests.js'
import { scratchFolder } from '../support/scratch.js'

const program = readFileSync(new URL('../../example/recipes.py', import.meta.url), 'utf8')
const skip = lack(spawnSync('python3', ['--version']).status === 0 ? null : 'there is no python3')

/** Runs a program in Python to its end; gives what it printed, and what went wrong. */
async function python(program: string): Promise<{ out: string; err: string }> {
  const child = spawn('python3', ['-'], { env: { ...process.env, PYTHONUTF8: '1' }, timeout: 60_000 })
  let [out, err] = ['', '']
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
    out += chunk
  })
  child.stderr.setEncoding('utf8').on('data', (chunk: string) => {
    err += chunk
  })
  child.stdin.end(program)
  await new Promise((resolve) => child.on('close', resolve))
  return { out, err }
}

const said = [...program.matchAll(/# prints: (.*)$/gm)].map(([, line = '']) => line)

test('the Python recipe prints its documented output', { skip }, async (t) => {
  const { port } = await served(t, 'alpha', '--http-write', '--journal', scratchFolder())
  t.ok(said.length > 2, `${said.length} lines`)
  const { out, err } = await python(program.replaceAll('8080', String(port)))
  t.equal(err, '')
  t.deepEqual(out.trimEnd().split('\n'), said)
})

test('the Python recipe prints the same output when its host is killed several times', { skip }, async (t) => {
  const data = scratchFolder()
  const { host: first, port } = await served(t, 'alpha', '--http-write', '--journal', data)
  let host = first
  const recipe = { isOver: false }
  // Slowly, so that there is time for several kills.
  const slow = program.replaceAll('8080', String(port)).replace(
    'answer = json.load(response)',
    'answer = json.load(response); time.sleep(0.2)'
  )
  const ran = python(slow).finally(() => {
    recipe.isOver = true
  })
  let kills = 0
  for (; !recipe.isOver && kills < 5; kills += 1) {
    // The recipe asks again every half a second.
    await new Promise((resolve) => {
      setTimeout(resolve, 600)
    })
    host.signal('SIGKILL')
    await host.end
    host = await hosted(t, 'alpha', '--http', String(port), '--http-write', '--journal', data)
    await host.says(/its page is/)
  }
  const { out, err } = await ran
  t.equal(err, '')
  t.deepEqual(out.trimEnd().split('\n'), said, `${kills} kills`)
})
