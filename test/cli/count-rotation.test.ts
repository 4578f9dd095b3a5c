/**
 * Tests `count` with scripted rotations of a log that random histories rarely reach.
 */
import { appendFileSync, chmodSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { FileReader } from '../../cli/count/file-reader.js'
import { InputNotes } from '../../cli/count/input-notes.js'
import type { FilePosition } from '../../cli/count/position.js'
import { TextFile } from '../../cli/count/text-file.js'
import { History } from './rotating-log.js'

test('loses no line when an empty log is written, rotated and written between two polls', async (t) => {
  for (const way of ['rename', 'copy', 'link'] as const) {
    for (let seed = 1; seed <= 6; seed += 1) {
      const [followed, restarted] = [new History(seed, way), new History(seed, way)]
      await followed.run(false, [() => followed.turn(), () => {}])
      t.deepEqual(followed.wrong(), [], `${way}, while it is followed`)
      await restarted.run(false, [() => {}])
      restarted.turn()
      await restarted.run(false)
      t.deepEqual(restarted.wrong(), [], `${way}, between two programs`)
      await followed.close()
      await restarted.close()
    }
  }
})

test('counts a file once when its gzip copy lacks the last lines', async (t) => {
  for (let seed = 1; seed <= 12; seed += 1) {
    const history = new History(seed, 'rename')
    await history.run(false, [() => history.turn(), () => history.overtake(), () => history.turn(), () => {}])
    await history.run(false)
    t.deepEqual(history.wrong(), [])
    await history.close()
  }
})

test('counts a followed file once in later runs when its gzip copy is newer and lacks the last lines', async (t) => {
  const warnings: string[] = []
  for (let seed = 1; seed <= 24; seed += 1) {
    const history = new History(seed, 'rename')
    await history.run(false, [() => history.turn(), () => history.overtake(false), ...(seed % 2 === 0 ? [() => {}] : [])])
    for (let runs = 0; runs < 2; runs += 1) await history.run(false)
    t.deepEqual(history.wrong(), [], `seed ${seed}`)
    warnings.push(...history.warnings)
    await history.close()
  }
  t.deepEqual(warnings, [], 'and has no doubt')
})

test('counts each line once when the log grows and is counted between copy and truncation', async (t) => {
  for (let seed = 1; seed <= 24; seed += 1) {
    const history = new History(seed, 'copy')
    await history.run(false, [() => history.turn(), () => history.copyEarly(), ...(seed % 2 === 0 ? [() => {}] : [])])
    await history.run(false)
    history.empty()
    for (let runs = 0; runs < 2; runs += 1) await history.run(false)
    t.deepEqual(history.wrong(), [], `seed ${seed}`)
    // A copy that has little more than a long header proves nothing.
    if (history.header === '') t.deepEqual(history.wrongDoubts, [], 'and has no doubt')
    await history.close()
  }
})

test('recognises a missed file by the names of other older files when the last counted file is gone', async (t) => {
  for (let seed = 1; seed <= 6; seed += 1) {
    const history = new History(seed, 'rename')
    await history.run(false)
    history.do('write', 'rotate')
    await history.run(false)
    history.do('replace', 'rotate', 'write', 'finish')
    await history.run(false)
    t.deepEqual([history.wrong(), [...history.lost]], [[], []], `seed ${seed}`)
    await history.close()
  }
})

test('counts a missed file when an uncounted backup has the same text', async (t) => {
  const backups: Record<string, (history: History) => Promise<void> | void> = {
    'named like the log of another program': (history) => {
      history.do('rotate', 'write', 'finish')
      history.backUp('app_2030.log')
    },
    'with the inode of the log': (history) => {
      history.move('moved')
      history.do('write', 'finish')
      history.backUp('moved')
    },
    'over an earlier backup': async (history) => {
      history.do('back')
      await history.run(false, [() => history.do('write', 'finish'), () => history.do('write', 'finish'), () => {}])
      history.do('rotate', 'write', 'finish', 'back')
    }
  }
  for (const [name, backUp] of Object.entries(backups)) {
    for (let seed = 1; seed <= 6; seed += 1) {
      const history = new History(seed, 'rename')
      history.do('write', 'finish')
      await history.run(false)
      history.do('rotate', 'write', 'finish')
      await history.run(false)
      await backUp(history)
      history.do('rotate', 'write', 'finish')
      await history.run(false)
      t.deepEqual(history.wrong(), [], `${name}, seed ${seed}`)
      // With only a long header, a new file looks like a copy.
      t.ok(
        history.lost.size === 0 || history.warnings.some((text) => text.includes('may be its copy')),
        'and nothing was lost'
      )
      await history.close()
    }
  }
})

test('counts late lines once when a file is rotated with only a header and then compressed', async (t) => {
  for (let seed = 1; seed <= 6; seed += 1) {
    const history = new History(seed, 'rename')
    await history.run(false, [() => history.do('rotate'), () => history.do('late', 'pack'), () => {}])
    t.deepEqual(history.wrong(), [], `seed ${seed}`)
    await history.close()
  }
})

test('counts late lines when a missed file had only a header', async (t) => {
  for (let seed = 1; seed <= 12; seed += 1) {
    const history = new History(seed, 'rename')
    await history.run(false)
    history.do('write', 'rotate')
    await history.run(false)
    history.do('rotate', 'pack', 'rotate', 'write')
    await history.run(false)
    history.do('late')
    await history.run(false)
    t.deepEqual(history.wrong(), [], `seed ${seed}`)
    await history.close()
  }
})

test('has no doubt when a log without lines is rotated twice under any pattern of names', async (t) => {
  for (let seed = 1; seed <= 12; seed += 1) {
    const history = new History(seed, 'rename')
    await history.run(false)
    history.do('rotate', 'pack', 'rotate', 'write', 'finish')
    await history.run(false)
    t.deepEqual([history.wrong(), history.wrongDoubts], [[], []], `seed ${seed}`)
    await history.close()
  }
})

test('counts a file once when the program dies before reading it and an equal backup is overwritten', async (t) => {
  for (let seed = 1; seed <= 24; seed += 1) {
    const history = new History(seed, 'rename')
    await history.run(false)
    history.do('write', 'rotate', 'write', 'finish', 'back', 'rotate')
    await history.run(true)
    history.do('write', 'finish', 'back')
    await history.run(false)
    t.deepEqual(history.wrong(), [], `seed ${seed}`)
    await history.close()
  }
})

test('counts or reports a copy of the log when it starts like a counted file that is gone', async (t) => {
  for (let seed = 1; seed <= 24; seed += 1) {
    const history = new History(seed, 'copy')
    await history.run(false)
    history.do('write', 'rotate')
    await history.run(false)
    history.drop()
    history.do('write', 'rotate')
    await history.run(false)
    t.deepEqual(history.wrong(), [], `seed ${seed}`)
    await history.close()
  }
})

test('counts each line once when a script copies the empty log, sets the mode, and later overwrites the copy', async (t) => {
  for (let seed = 1; seed <= 8; seed += 1) {
    const history = new History(seed, 'copy')
    await history.run(false)
    history.keep()
    await history.run(false, seed % 2 === 0 ? [() => {}] : [])
    history.do('write', 'finish')
    await history.run(false)
    history.keep()
    await history.run(false)
    t.deepEqual(history.wrong(), [], `seed ${seed}`)
    await history.close()
  }
})

test('counts a line that an older file gets during a scan', async (t) => {
  const history = new History(1)
  const path = join(history.folder, 'app.log.1')
  writeFileSync(path, 'a header\n')
  const source = await TextFile.open(path)
  appendFileSync(path, 'a late line\n')
  const reader = await FileReader.atEnd(source, { prefix: 'n', by: null, format: 'text', notes: new InputNotes(() => {}) })
  t.equal([...await reader.next() ?? []].length, 1)
  await reader.close()
  await history.close()
})

test('keeps following a log when an older file is compressed in an unsupported format', async (t) => {
  const history = new History(1, 'rename')
  const older = (): string =>
    join(history.folder, readdirSync(history.folder).find((name) => /^app.*\d/.test(name) && !name.endsWith('.xz')) ?? '')
  const begin = (): void => {
    writeFileSync(`${older()}.xz`, '')
    history.do('write')
    // As logrotate does before it compresses.
    chmodSync(`${older()}.xz`, 0o640)
  }
  const end = (): void => {
    writeFileSync(`${older()}.xz`, Buffer.from('fd377a585a00', 'hex'))
    rmSync(older())
  }
  await history.run(false, [
    () => history.do('write', 'rotate'),
    begin,
    () => history.do('write'),
    end,
    () => history.do('write', 'finish'),
    () => {}
  ])
  t.deepEqual(history.wrong(), [])
  await history.close()
})

test('continues with the new column when the log changed its #Fields line', async (t) => {
  const history = new History(1)
  const path = join(history.folder, 'u_ex.log')
  const plan = { prefix: 'n', by: 'sc-status', format: 'auto' as const, notes: new InputNotes(() => {}) }
  writeFileSync(path, '#Fields: time sc-status\n17:42:15 200\n#Fields: sc-status time\n')
  let position: FilePosition | null = null
  for (
    const [text, names] of [
      ['', ['n/200']],
      ['404 17:42:16\n', ['n/404']],
      ['500 17:42:17', ['n/500']],
      ['\n200 17:42:18\n', ['n/500', 'n/200']]
    ] as const
  ) {
    appendFileSync(path, text)
    const reader = await FileReader.from(await TextFile.open(path), plan, position)
    t.deepEqual([...await reader.next() ?? [], ...reader.last(true)].map(({ name }) => name), names)
    position = JSON.parse(JSON.stringify(reader.position)) as FilePosition
    await reader.close()
  }
  await history.close()
})

test('takes back the count of a partial last line when it turns out to be a header', async (t) => {
  const history = new History(1)
  const path = join(history.folder, 'a.csv')
  const plan = { prefix: 'n', by: 'city', format: 'csv' as const, notes: new InputNotes(() => {}) }
  writeFileSync(path, 'id,city\n1,Bern\nid,ci')
  const tally = new Map<string, number>()
  let position: FilePosition | null = null
  for (const text of ['', 'ty\n2,Rome\n']) {
    appendFileSync(path, text)
    const reader = await FileReader.from(await TextFile.open(path), plan, position)
    for (const { name, instead } of [...await reader.next() ?? [], ...reader.last(true)]) {
      if (name !== null) tally.set(name, (tally.get(name) ?? 0) + 1)
      if (instead != null) tally.set(instead, (tally.get(instead) ?? 0) - 1)
    }
    position = reader.position
    await reader.close()
  }
  t.deepEqual(Object.fromEntries(tally), { 'n/Bern': 1, 'n/ci': 0, 'n/Rome': 1 })
  await history.close()
})
