/**
 * Stops a host at every step that its disk takes during loads, closes, a drop and a renaming.
 *
 * Each state starts again, and meets a peer before any room is opened. So a digest that is old
 * keeps a write from that peer.
 */
import test from 'tape'
import { all, close, write } from '../../journal/places.js'
import { slow } from '../../../support/slow.js'
import { Host } from './hosts.js'
import { MemoryFolder } from './memory-folder.js'

type Values = Record<string, number>
type Step = { what: string; run: (ann: Host) => Promise<void>; values: Values }

const before: Values = { a: 1, gone: 2, old: 3 }

/** `values` are the rooms after the step. */
const steps: Step[] = [
  { what: 'a load with a write', run: (ann) => ann.add('a', 10), values: { a: 11, gone: 2, old: 3 } },
  { what: 'a close', run: (ann) => ann.putAway('a'), values: { a: 11, gone: 2, old: 3 } },
  { what: 'a new room', run: (ann) => ann.add('b', 4), values: { a: 11, b: 4, gone: 2, old: 3 } },
  { what: 'a drop', run: (ann) => ann.rooms.drop('gone'), values: { a: 11, b: 4, old: 3 } },
  { what: 'another write', run: (ann) => ann.add('old', 10), values: { a: 11, b: 4, old: 13 } },
  { what: 'the renaming of a loaded room', run: (ann) => ann.rooms.rename('old', 'moved'), values: { a: 11, b: 4, moved: 13 } },
  { what: 'the close of the host', run: (ann) => ann.close(), values: { a: 11, b: 4, moved: 13 } }
]

/** Returns the folders of ann and of a pub, both stopped, with `before` and equal digests. */
async function inSync(canList: boolean): Promise<[MemoryFolder, MemoryFolder]> {
  const [here, there] = [new MemoryFolder(), new MemoryFolder()]
  const [ann, pub] = [await Host.start('ann', here.journals(canList)), await Host.start('pub', there.journals(canList))]
  for (const [name, amount] of Object.entries(before)) await ann.add(name, amount)
  await ann.syncWith(pub)
  await Promise.all([ann.close(), pub.close()])
  return [here, there]
}

/** Returns what is wrong with the state that a crash has left. */
async function faultsOf(left: MemoryFolder, there: MemoryFolder, canList: boolean, allowed: Values[]): Promise<string[]> {
  const alone = await Host.start('ann', left.after('a kill').journals(canList))
  // A new room is listed before its first write.
  const values = Object.entries(await alone.values()).filter(([name, value]) => name !== 'b' || value > 0)
  const text = JSON.stringify(Object.fromEntries(values))
  const faults = allowed.some((one) => JSON.stringify(one) === text) ? [] : [`it has ${text}`]
  const [ann, pub] = [await Host.start('ann', left.journals(canList)), await Host.start('pub', there.journals(canList))]
  await ann.syncWith(pub)
  const [ours, theirs] = [await ann.values(), await pub.values()]
  for (const [name, value] of Object.entries(ours)) {
    if (value !== (theirs[name] ?? 0)) faults.push(`${name} is ${value}, but ${theirs[name]} at the pub`)
  }
  await Promise.all([alone, ann, pub].map((host) => host.close()))
  return [...faults, ...alone.errors]
}

for (const canList of [true, false]) {
  for (const fault of ['a kill', 'a loss of power'] as const) {
    test(
      `keeps and replicates each acknowledged write after ${fault}, ${canList ? 'in a folder' : 'in a database'}`,
      slow,
      async (t) => {
        const [here, there] = await inSync(canList)
        const ann = await Host.start('ann', here.journals(canList))
        const crashes = new Map<string, { what: string; left: MemoryFolder; allowed: Values[] }>()
        const crash = (what: string, allowed: Values[]): void => {
          const left = here.after(fault)
          crashes.set(`${what} ${left.summary}`, { what, left, allowed })
        }
        for (const [n, { what, run, values }] of steps.entries()) {
          here.onStep = () => crash(what, [steps[n - 1]?.values ?? before, values])
          await run(ann)
          crash(`the end of ${what}`, [values])
        }
        const faults = await Promise.all([...crashes.values()].map(async ({ what, left, allowed }) => {
          return (await faultsOf(left, there.after('a kill'), canList, allowed)).map((text) => `${what}: ${text}`)
        }))
        t.deepEqual(faults.flat(), [])
        t.ok(crashes.size > 20, `${crashes.size} states`)
      }
    )
  }
}

test('keeps a room under one name when a page is closed while it copies and deletes', async (t) => {
  const folder = new MemoryFolder()
  const ann = await Host.start('ann', folder.copyingJournals())
  // A journal that the index has lost must not be taken for the copy.
  const lost = await folder.copyingJournals().open('moved')
  all(lost)
  await write(lost, [['x', '1']])
  await close(lost)
  await ann.add('old', 3)
  await ann.putAway('old')
  const states: MemoryFolder[] = []
  folder.onStep = () => void states.push(folder.after('a kill'))
  await ann.rooms.rename('old', 'moved')
  await ann.close()
  const seen = new Set<string>()
  for (const left of states) {
    const next = await Host.start('ann', left.copyingJournals())
    seen.add(JSON.stringify([await next.values(), next.errors]))
    await next.close()
  }
  t.deepEqual([...seen], ['[{"old":3},[]]', '[{"moved":3},[]]'])
})
