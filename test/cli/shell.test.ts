/**
 * Tests shell completion and the man page.
 */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { env, program } from '../support/built.js'
import { scratchFolder } from '../support/scratch.js'
import { lack } from '../support/lack.js'

function made(...args: string[]): string {
  const { stdout, stderr, status } = spawnSync(process.execPath, [program, ...args], { env, encoding: 'utf8' })
  if (status !== 0) throw new Error(stderr)
  return stdout
}

const has = (command: string): boolean => spawnSync(command, ['--version']).error === undefined

test('bash completes commands, their commands, and flags', { skip: lack(has('bash') ? null : 'there is no bash') }, (t) => {
  const complete = (...words: string[]): string[] => {
    const typed = words.map((word) => `'${word}'`).join(' ')
    const script = `${
      made('completion', 'bash')
    }\nCOMP_WORDS=(pull-gossip ${typed})\nCOMP_CWORD=${words.length}\n_pull_gossip\necho "\${COMPREPLY[@]}"`
    const { stdout, stderr } = spawnSync('bash', ['-c', script], { encoding: 'utf8' })
    t.equal(stderr, '')
    return stdout.trim().split(' ')
  }
  t.deepEqual(complete('co'), ['counter', 'count', 'completion'])
  t.deepEqual(complete('counter', ''), ['incr', 'decr', 'get', '--help'])
  t.deepEqual(complete('counter', 'incr', 'calls', '--ex'), ['--expire'])
  t.deepEqual(complete('counter', 'incr', 'set', '--bi'), ['--bigint'], 'a name is no command')
  t.deepEqual(complete('counter', 'get', 'calls', '--host', ''), [''], 'no flag is offered as the value of a flag')
  for (const typed of [[''], ['='], ['=', '']]) t.deepEqual(complete('host', '--durable', ...typed), ['batch', 'sync'])
  t.deepEqual(complete('host', '--quiet', '--jo'), ['--journal'], 'a switch takes no value')
  t.notOk(complete('').includes('demo-host'), 'what help does not show is not completed')
  t.end()
})

test('fish completes them as well', { skip: lack(has('fish') ? null : 'there is no fish') }, (t) => {
  const script = made('completion', 'fish')
  const complete = (typed: string): string[] => {
    const { stdout, stderr } = spawnSync('fish', ['--no-config', '-c', `${script}\ncomplete -C 'pull-gossip ${typed}'`], {
      encoding: 'utf8'
    })
    t.equal(stderr, '')
    return stdout.trim().split('\n')
  }
  t.deepEqual(complete('co'), [
    'completion\tcomplete commands in a shell',
    'count\tcount lines into replicated counters',
    'counter\tcount'
  ])
  t.deepEqual(complete('journal ').map((line) => line.split('\t')[0]), ['check', 'export', 'import', 'renew'])
  t.deepEqual(complete('completion ').map((line) => line.split('\t')[0]), ['bash', 'fish', 'zsh'])
  t.equal(complete('counter incr set --bi').length, 1, 'a name is no command')
  t.notOk(complete('counter incr set ').some((line) => line.startsWith('add\t')))
  t.notOk(complete('emit host --').some((line) => line.startsWith('--listen')))
  t.end()
})

test('zsh completes them as well', { skip: lack(has('zsh') ? null : 'there is no zsh') }, (t) => {
  const folder = scratchFolder()
  writeFileSync(join(folder, 'completion'), made('completion', 'zsh'))
  // Zsh completes only at a terminal: one of its own runs another zsh, which is sent keys. Ctrl-X prints the line as it then is.
  const script = `zmodload zsh/zpty
    zpty inner zsh -f -i
    zpty -w inner 'source $ZDOTDIR/completion; show() { print -r -- "<$BUFFER>"; exit }; zle -N show; bindkey "^X" show; print REA""DY'
    zpty -r -m inner line '*READY*'
    zpty -w -n inner "pull-gossip $1"$'\\t\\x18'
    zpty -r -m inner line '*<*>*'
    print -r -- "$line"`
  const complete = (typed: string): string | undefined => {
    const { stdout } = spawnSync('zsh', ['-f', '-c', script, 'zsh', typed], {
      env: { ...env, ZDOTDIR: folder },
      encoding: 'utf8',
      timeout: 60_000,
      killSignal: 'SIGKILL'
    })
    return /<pull-gossip (.*)>/.exec(stdout)?.[1]
  }
  t.equal(complete('compl'), 'completion ')
  t.equal(complete('counter incr set --bi'), 'counter incr set --bigint ', 'a name is no command')
  t.end()
})

test('a shell that is not known is refused', (t) => {
  t.equal(spawnSync(process.execPath, [program, 'completion', 'csh'], { env }).status, 2)
  t.end()
})

test(
  'the man page has all commands, and formats without warnings',
  { skip: lack(has('groff') ? null : 'there is no groff') },
  (t) => {
    const { stdout, stderr } = spawnSync('groff', ['-man', '-Tutf8', '-ww', '-P-cbou'], { input: made('man'), encoding: 'utf8' })
    t.equal(stderr, '')
    for (const text of [
      'pull-gossip budget spend',
      '--require-coherent',
      "$ pull-gossip watch 'calls/*' --kind counter --json | jq 'select(.event == \"change\").value'"
    ]) t.ok(stdout.includes(text), text)
    t.end()
  }
)
