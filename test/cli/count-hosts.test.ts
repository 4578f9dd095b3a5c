/**
 * Tests `pull-gossip count` with several hosts that see one log.
 */
import { appendFileSync, copyFileSync, mkdirSync, renameSync, rmSync, symlinkSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { furthestOf, otherPositions } from '../../cli/count/other-positions.js'
import { scratchFolder } from '../support/scratch.js'
import type { Position } from '../../cli/count/position.js'
import { hosted, holds, listening, run, says } from '../support/built.js'

let written = 0

/** Returns unique lines. */
const lines = (count: number): string => Array.from({ length: count }, () => `13:55 line ${written += 1}\n`).join('')

test('continues at the position of another host when a host was renamed or machines share a folder', async (t) => {
  const { uri } = await listening(t, 'first')
  for (const host of ['second', 'third']) await hosted(t, host, '--connect', uri)
  const log = join(scratchFolder(), 'app.log')
  let total = 0
  const counted = async (host: string, more: number): Promise<string> => {
    appendFileSync(log, lines(more))
    const { code, out, err } = await run(['count', log, '--host', host])
    t.deepEqual([code, out], [0, `${more} lines\n`], `${host} counts ${more}`)
    total += more
    for (const each of ['first', 'second', 'third']) await holds(t, each, '/counters/lines', total)
    return err
  }
  t.equal(await counted('first', 100), '')
  t.match(
    await counted('second', 10),
    /^count: first has counted \S+app.log before; those lines are skipped\. Count a log at one host/m
  )
  renameSync(log, `${log}.1`)
  t.match(await counted('first', 5), /^count: second has counted/m)
  t.equal(await counted('first', 1), '')

  rmSync(log)
  rmSync(`${log}.1`)
  t.equal(await counted('third', 20), '', 'a log with the same path on another machine is a different log')
})

test('continues at the position of another host after copytruncate', async (t) => {
  const { uri } = await listening(t, 'old')
  const host = await hosted(t, 'new', '--connect', uri)
  await host.says(/connected to old/)
  const log = join(scratchFolder(), 'app.log')
  const counted = async (name: string): Promise<string> => (await run(['count', log, '--host', name])).out
  appendFileSync(log, lines(100))
  t.equal(await counted('old'), '100 lines\n')
  await holds(t, 'new', '/counters/lines', 100)
  appendFileSync(log, lines(3))
  copyFileSync(log, `${log}.1`)
  truncateSync(log)
  t.equal(await counted('new'), '3 lines\n', 'the rest of it is in the copy')
  appendFileSync(log, lines(20))
  t.equal(await counted('new'), '20 lines\n', 'the position of the other host is of the copy, not of the log')
  t.equal(await counted('new'), '0 lines\n')
})

test('continues at the position of another host when its own position is many rotations old', async (t) => {
  const { uri } = await listening(t, 'returning')
  const host = await hosted(t, 'meanwhile', '--connect', uri)
  await host.says(/connected to returning/)
  const log = join(scratchFolder(), 'app.log')
  let total = 0
  const counted = async (name: string, more: number): Promise<void> => {
    appendFileSync(log, lines(more))
    t.equal((await run(['count', log, '--host', name])).out, `${more} lines\n`)
    total += more
    for (const each of ['returning', 'meanwhile']) await holds(t, each, '/counters/lines', total)
  }
  await counted('returning', 100)
  // Rotation keeps one older file, so the file that the first host counted is deleted.
  for (const more of [10, 20]) {
    renameSync(log, `${log}.1`)
    await counted('meanwhile', more)
  }
  await counted('returning', 1)
})

test('keeps separate positions when several containers have a log at the same path', async (t) => {
  await hosted(t, 'node')
  const log = join(scratchFolder(), 'app.log')
  const counted = async (): Promise<unknown[]> => {
    const { out, err } = await run(['count', log, '--host', 'node'])
    return [out, err]
  }
  appendFileSync(log, lines(10))
  await counted()
  const [name = ''] = /position\/\S+/.exec(await says(t, ['names', 'position/', '--host', 'node'])) ?? []
  const here = JSON.parse(await says(t, ['register', 'get', name, '--host', 'node'])) as Position
  const there = JSON.stringify({ ...here, ino: here.ino + 1, head: 'of another text', machine: 'another' })
  await run(['register', 'set', name, there, '--host', 'node'])
  t.deepEqual(await counted(), ['10 lines\n', ''])
  appendFileSync(log, lines(1))
  t.deepEqual(await counted(), ['1 lines\n', ''])
  t.equal(await says(t, ['register', 'get', name, '--host', 'node']), there)
})

test('recognises a log by its text when both its inode and the machine name changed', async (t) => {
  await hosted(t, 'lasting')
  const log = join(scratchFolder(), 'app.log')
  appendFileSync(log, lines(10))
  await run(['count', log, '--host', 'lasting'])
  const [name = ''] = /position\/\S+/.exec(await says(t, ['names', 'position/', '--host', 'lasting'])) ?? []
  const position = JSON.parse(await says(t, ['register', 'get', name, '--host', 'lasting'])) as Position
  await run(['register', 'set', name, JSON.stringify({ ...position, machine: 'another' }), '--host', 'lasting'])
  copyFileSync(log, `${log}.new`)
  renameSync(`${log}.new`, log)
  appendFileSync(log, lines(1))
  const { out, err } = await run(['count', log, '--host', 'lasting'])
  t.deepEqual([out, err], ['1 lines\n', ''])
})

test('finds the position of another host when a thousand earlier hosts have positions', async (t) => {
  const own: Position = { dev: 1, ino: 1, born: 1, offset: 10, head: '', headBytes: 0, turn: 1, since: 1, older: [] }
  const further = { ...own, offset: 20 }
  const registers = new Map<string, Position>([['position/now/id', own], ['position/pod/id', further]])
  for (let i = 1_000; i < 2_000; i += 1) registers.set(`position/earlier-${i}/id`, { ...own, ino: i })
  const get = async (path: string): Promise<unknown> => {
    const { pathname, searchParams } = new URL(path, 'http://host')
    if (pathname !== '/names') return { value: registers.get(decodeURIComponent(pathname.replace('/registers/', ''))) }
    const names = [...registers.keys()].sort().filter((name) => name > (searchParams.get('cursor') ?? ''))
    const page = names.slice(0, Number(searchParams.get('limit')))
    return { rows: page.map((name) => ({ name })), next: page.length < names.length ? page.at(-1) : null }
  }
  const place = { path: 'app.log', isLink: false, key: '', registers: (): [string] => ['position/now/id'] }
  const others = await otherPositions({ get }, place, 'position/now/id')
  t.deepEqual(await furthestOf(others, place, own), { who: 'pod', position: further })
})

test('fails when two hosts count one log at the same time and lines count twice', async (t) => {
  const { uri } = await listening(t, 'left')
  const right = await hosted(t, 'right', '--connect', uri)
  await right.says(/connected to left/)
  const folder = scratchFolder()
  for (let i = 0; i < 4; i += 1) {
    const log = join(folder, `app${i}.log`)
    appendFileSync(log, lines(20_000))
    const runs = await Promise.all(['left', 'right'].map((host) => run(['count', log, '--name', `lines${i}`, '--host', host])))
    const sum = runs.reduce((all, { out }) => all + Number(out.replace(/\D/g, '')), 0)
    t.equal(
      runs.some(({ code, err }) => code === 1 && /lines count twice\. Count a log at one host/.test(err)),
      sum > 20_000,
      `${sum} lines: ${runs.map(({ err }) => err).join('')}`
    )
  }
})

test('finds the position by the file when the log is named by another path', async (t) => {
  await hosted(t, 'paths')
  const folder = scratchFolder()
  const at = (name: string): string => join(folder, name)
  const counted = async (name: string, more: number, ...flags: string[]): Promise<unknown[]> => {
    appendFileSync(at(name), lines(more))
    const { code, out } = await run(['count', at(name), '--host', 'paths', ...flags])
    return [code, parseInt(out)]
  }
  mkdirSync(at('v1'))
  t.deepEqual(await counted('v1/app.log', 10), [0, 10])
  t.deepEqual(await counted('v1/error.log', 7), [0, 7], 'another log in the folder is not affected')
  symlinkSync(at('v1/app.log'), at('current'))
  t.deepEqual(await counted('current', 5), [0, 5], 'a link')
  t.deepEqual(await counted('v1/app.log', 1), [0, 1], 'its target again')
  t.deepEqual(await counted('v1/app.log', 0, '--name', 'other'), [0, 16], 'another name has its own position')
  appendFileSync(at('v1/app.log'), lines(2))
  renameSync(at('v1/app.log'), at('v1/app.log.1'))
  renameSync(at('v1'), at('v2'))
  t.deepEqual(await counted('v2/app.log', 3), [0, 5], 'the folder was renamed, and the log was rotated')
  await holds(t, 'paths', '/counters/lines', 28)
})
