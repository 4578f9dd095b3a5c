/**
 * Tests that hosts with default limits refuse to grow, instead of dying, when the process's heap is nearly full.
 */
import { execFile } from 'node:child_process'
import { pathToFileURL } from 'node:url'
import test, { type Test } from 'tape'
import { createNode } from '../../../../addons/entries/node.js'
import { deadlineMs, eventually } from '../../../support/deadline.js'
import { scratchFolder } from '../../../support/scratch.js'
import { slow } from '../../../support/slow.js'

const urlOf = (path: string): string => JSON.stringify(pathToFileURL(path).href)

/** Runs a program with a heap of 128 MB, and resolves with its output. */
function run(t: Test, code: string): Promise<string> {
  const program = `
    import { createStore } from ${urlOf('index.ts')}
    const text = (i) => String(i).padEnd(4_000, 'ж')
    /** Writes until that fails, and returns the code. */
    function fill(write) {
      try {
        for (let i = 0; ; i += 1) write(i)
      } catch (error) {
        return /heap.*max-old-space-size/.test(error.message) ? error.code : error.message
      }
    }
    ${code}`
  const flags = ['--max-old-space-size=128', '--expose-gc', '--import', 'tsx', '--input-type=module', '-e', program]
  return new Promise((resolve) => {
    const child = execFile(
      process.execPath,
      flags,
      { timeout: deadlineMs },
      (error, out, stderr) => resolve(error === null ? out.trim() : out + stderr)
    )
    t.teardown(() => void child.kill())
  })
}

const writes = {
  'long texts': 'store.register(`n/${i}`).write(text(i))',
  counters: 'store.counter(String(i).padEnd(200, "x")).increment(1, { expire: Date.now() + 3_600_000 })',
  'elements of sets': 'store.set(`s/${i >> 10}`).add(String(i).padEnd(200, "x"))'
}

for (const [what, write] of Object.entries(writes)) {
  test(`throws ERR_FULL when ${what} fill the heap`, slow, async (t) => {
    t.equal(await run(t, `const store = createStore({ host: 'a' }); console.log(fill((i) => ${write}))`), 'ERR_FULL')
  })
}

test(
  'shares the heap between stores and the app, overwrites when it is full, and grows again after a deletion',
  slow,
  async (t) => {
    const code = `
    globalThis.own = Array.from({ length: 40 }, () => Array(1 << 17).fill(0.5))
    const stores = ['a', 'b', 'c', 'd'].map((host) => createStore({ host }))
    console.log(fill((i) => stores[i % 4].register('n/' + i).write(text(i))))
    stores[0].register('n/0').write(text(1))
    await stores[0].deleteAll({ kind: 'register', prefix: 'n/' })
    console.log(stores[1].register('more').write('text').value)`
    t.equal(await run(t, code), 'ERR_FULL\ntext')
  }
)

test('starts again from its journal when it has filled the heap', slow, async (t) => {
  const start = `
    import { openJournal } from ${urlOf('addons/entries/journal.ts')}
    const store = createStore({ host: 'a', journal: await openJournal(${JSON.stringify(scratchFolder())}, { image: false }) })`
  const filling = `
    let [count, code] = [0, null]
    try {
      for (; ; count += 1) {
        store.register(String(count).padEnd(250, 'x')).write('a value of some length')
        if (count % 1_000 === 0) await store.settled({ disk: true })
      }
    } catch (error) {
      code = error.code
    }
    await store.close()
    console.log(code, count)`
  const filled = await run(t, start + filling)
  t.equal(await run(t, `${start}; console.log('ERR_FULL', store.statistics().cells); await store.close()`), filled)
})

test('refuses no write of a store that does not grow when the app uses most of the heap', slow, async (t) => {
  const code = `
    const store = createStore({ host: 'a' })
    globalThis.own = Array.from({ length: 75 }, () => Array(1 << 17).fill(0.5))
    for (let i = 0; i < 5_000; i += 1) store.register('n/' + i % 100).write(i % 200 < 100 ? text(i) : '')
    console.log('done')`
  t.equal(await run(t, code), 'done')
})

test('puts closed rooms away before the heap is full, and refuses when open rooms fill it', slow, async (t) => {
  const code = `
    import { createRooms } from ${urlOf('addons/entries/rooms.ts')}
    const rooms = await createRooms({ host: 'a', journal: ${JSON.stringify(scratchFolder())} })
    for (let n = 0; n < 40; n += 1) {
      const room = await rooms.open('room ' + n)
      for (let i = 0; i < 500; i += 1) room.register('n/' + i).write(text(i))
      await room.close()
    }
    const open = []
    try {
      for (const name of rooms.names()) open.push(await rooms.open(name))
    } catch ({ code }) {
      console.log(code, open.length > 5)
    }
    await rooms.close()`
  t.equal(await run(t, code), 'ERR_FULL true')
})

test('tells a peer with a larger heap what it refuses, and asks again when there is space', slow, async (t) => {
  const large = createNode({ host: 'large', listen: 'tcp://127.0.0.1:0' })
  t.teardown(() => large.close())
  const refused: string[] = []
  large.store.on('refused', ({ code }) => void refused.push(code)).on('obstacle', () => {})
  for (let i = 0; i < 10_000; i += 1) large.store.register(`n/${i}`).write('x'.repeat(4_000))
  await large.ready()
  const code = `
    import { createNode } from ${urlOf('addons/entries/node.ts')}
    let other = createStore({ host: 'other' })
    fill((i) => other.register('n/' + i).write(text(i)))
    const node = createNode({ host: 'small', connect: ${JSON.stringify(large.info())} })
    const codes = new Set()
    node.store.on('refused', ({ code }) => codes.add(code))
    while (node.store.doubts()[0].why !== 'refused') await new Promise((resolve) => setTimeout(resolve, 10))
    console.log(...codes, node.store.coherent)
    await other.close()
    other = null
    await node.ready()
    console.log(node.store.names('n/').length)
    await node.close()`
  t.equal(await run(t, code), 'room false\n10000')
  await eventually(() => refused.includes('room'))
})
