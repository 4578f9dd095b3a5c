/**
 * Plays random updates with zod and valibot: under any schema, and by two versions of an app that are offline.
 */
import { deepStrictEqual } from 'node:assert'
import test, { type Test } from 'tape'
import * as v from 'valibot'
import { z } from 'zod'
import { records, type Records, type StandardSchema } from '../../../addons/entries/records.js'
import { Chance } from '../../../addons/sim/chance.js'
import { meet } from '../signed/hosts.js'
import { faultsIn, seedsOf, toldOf } from '../../sim/seeds.js'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { storeAt, storesAt } from '../../support/stores.js'
import { thrown } from '../../support/thrown.js'
import { cellsOf } from './lists.js'

type Fields = Record<string, unknown>
type Schema = StandardSchema<unknown, object>

function pick<T>(chance: Chance, some: readonly T[]): T {
  return some[chance.whole(0, some.length - 1)] as T
}

function play(t: Test, history: (chance: Chance) => void): void {
  const seeds = seedsOf(100, 5)
  const faults = faultsIn(seeds, (seed) => {
    const fault = thrown(() => history(new Chance(seed)))
    return fault === null ? [] : [fault]
  })
  t.deepEqual(faults, [], toldOf(seeds))
}

const renamed = (row: unknown): Fields => {
  const { name, euros } = row as Fields
  return { title: name, cents: Number(euros) * 100, ...row as Fields }
}
const oldNameWins = (row: unknown): Fields => ({ ...renamed(row), title: (row as Fields)['name'] ?? (row as Fields)['title'] })
const scaled = <T extends { v: number; cents: number }>(row: T): T => row.v === 1 ? { ...row, v: 2, cents: row.cents * 100 } : row
const fromOld = ({ name, euros }: { name: string; euros: number }) => ({ title: name, cents: euros * 100 })

const zodItem = z.object({ title: z.string(), cents: z.number().default(0) })
const valibotItem = v.object({ title: v.string(), cents: v.optional(v.number(), 0) })

/** The schemas that the manual advises must refuse nothing. */
const conversions: Record<string, { isAdvised: boolean; zod: Schema; valibot: Schema }> = {
  'each field falls back by itself': {
    isAdvised: true,
    zod: z.preprocess(renamed, zodItem),
    valibot: v.pipe(v.unknown(), v.transform(renamed), valibotItem)
  },
  'the old name wins': {
    isAdvised: false,
    zod: z.preprocess(oldNameWins, zodItem),
    valibot: v.pipe(v.unknown(), v.transform(oldNameWins), valibotItem)
  },
  'the row has a version': {
    isAdvised: false,
    zod: z.preprocess(renamed, zodItem.extend({ v: z.number() })).transform(scaled),
    valibot: v.pipe(v.unknown(), v.transform(renamed), v.object({ ...valibotItem.entries, v: v.number() }), v.transform(scaled))
  },
  'a union converts whole rows': {
    isAdvised: false,
    zod: z.union([zodItem, z.object({ name: z.string(), euros: z.number() }).transform(fromOld)]),
    valibot: v.union([valibotItem, v.pipe(v.object({ name: v.string(), euros: v.number() }), v.transform(fromOld))])
  }
}

for (const library of ['zod', 'valibot'] as const) {
  for (const [when, { isAdvised, [library]: schema }] of Object.entries(conversions)) {
    test(`shows exactly the given changes, or refuses them, when ${when} in ${library}`, async (t) => {
      play(t, (chance) => {
        const store = storeAt(new Clock(), 'ann')
        const list = records(store, 'item/', schema as StandardSchema<Fields>)
        const row = { v: chance.whole(1, 2), name: 'Rope', euros: 12, ...chance.odds(0.3) && { title: 'Map' } }
        const id = records(store, 'item/').insert(row)
        for (let step = 0; step < 6; step += 1) {
          const [before, cells] = [list.get(id), cellsOf(store)]
          const changes = {
            ...chance.odds(0.5) && before,
            ...chance.odds(0.6) && { title: pick(chance, ['Rope', 'Tent', 'Map']) },
            ...chance.odds(0.6) && { cents: pick(chance, [0, 12, 1_200, 1_500]) }
          }
          const code = thrown(() => list.update(id, changes))
          if (code === null) deepStrictEqual(list.get(id), { ...before, ...changes })
          else deepStrictEqual([code, isAdvised, cellsOf(store)], ['ERR_OPTION', false, cells])
        }
      })
    })
  }
}

type Step = { id: string; done: boolean; note?: string }
type Trip = { title: string; dates: { to: number; zone?: string }; steps: Step[]; budget?: number }

const zodStep = z.object({ id: z.string(), done: z.boolean() })
const valibotStep = v.object({ id: v.string(), done: v.boolean() })

const apps: Record<string, Record<'older' | 'newer', Schema>> = {
  zod: {
    older: z.object({ title: z.string(), dates: z.object({ to: z.number() }), steps: z.array(zodStep) }),
    newer: z.object({
      title: z.string(),
      budget: z.number().default(0),
      dates: z.object({ to: z.number(), zone: z.string().optional() }),
      steps: z.array(zodStep.extend({ note: z.string().optional() }))
    })
  },
  valibot: {
    older: v.object({ title: v.string(), dates: v.object({ to: v.number() }), steps: v.array(valibotStep) }),
    newer: v.object({
      title: v.string(),
      budget: v.optional(v.number(), 0),
      dates: v.object({ to: v.number(), zone: v.optional(v.string()) }),
      steps: v.array(v.object({ ...valibotStep.entries, note: v.optional(v.string()) }))
    })
  }
}

/** Draws an edit of one field. Applied to the whole row, it gives what the user of either app means. */
function drawEdit(chance: Chance, n: number, isNewer: boolean): (trip: Trip) => Partial<Trip> {
  const at = chance.whole(0, 2)
  const edits: ReturnType<typeof drawEdit>[] = [
    () => ({ title: `title ${n}` }),
    ({ dates }) => ({ dates: { ...dates, to: n } }),
    ({ steps }) => ({ steps: steps.map((step, i) => i === at ? { ...step, done: !step.done } : step) }),
    ({ steps }) => ({ steps: [{ id: `${n}`, done: false }, ...steps.filter((_, i) => i !== at)] }),
    ({ steps }) => ({ steps: steps.map((step) => ({ ...step, done: !step.done })).reverse().slice(0, 2 + at) })
  ]
  const newer: typeof edits = [
    () => ({ budget: n }),
    ({ dates }) => ({ dates: { ...dates, zone: `zone ${n}` } }),
    ({ steps }) => ({ steps: steps.map((step) => ({ ...step, note: `${step.id} ${n}` })) })
  ]
  return pick(chance, isNewer && chance.odds(0.6) ? newer : edits)
}

for (const [library, { older, newer }] of Object.entries(apps)) {
  test(
    `keeps the last edit of each field, with all that its writer could not see, when two versions of an app use ${library}`,
    slow,
    async (t) => {
      play(t, (chance) => {
        const clock = new Clock()
        const stores = storesAt(clock, 'older', 'newer')
        const [oldList, newList] = [older, newer].map((schema, i) => {
          return records(stores[i as 0 | 1], 'trip/', schema as StandardSchema<Trip>)
        })
        if (oldList === undefined || newList === undefined) throw new Error('there are two apps')
        const first = { title: '', dates: { to: 0 }, steps: [...'abc'].map((id) => ({ id, done: false })) }
        const id = oldList.insert(first)
        let agreed: Trip = { ...first, budget: 0 }
        for (let n = 1; n < 30;) {
          meet(clock, ...stores)
          const devices: { list: Records<Trip>; whole: Trip }[] = [oldList, newList].map((list) => ({ list, whole: agreed }))
          for (const end = n + chance.whole(1, 4); n < end; n += 1) {
            const device = pick(chance, devices)
            const edit = drawEdit(chance, n, device.list === newList)
            const shown = device.list.get(id) as Trip
            const meant = edit(device.whole)
            const isChange = JSON.stringify({ ...device.whole, ...meant }) !== JSON.stringify(device.whole)
            device.list.update(id, { ...chance.odds(0.5) && shown, ...edit(shown) })
            deepStrictEqual(device.list.get(id), { ...shown, ...edit(shown) })
            device.whole = { ...device.whole, ...meant }
            if (isChange) agreed = { ...agreed, ...meant }
            clock.run(100)
          }
          meet(clock, ...stores)
          for (const store of stores)
            deepStrictEqual(records(store, 'trip/', newer as StandardSchema<Trip>).get(id), { ...agreed, id })
        }
      })
    }
  )
}

/** A task without an ID. Only a newer app knows `note`, which here names the task for good. */
type Task = { text: string; done: boolean; note?: string }
type Board = Record<'todo' | 'later', Task[]>

const columns = ['todo', 'later'] as const
const zodTasks = z.array(z.object({ text: z.string(), done: z.boolean() }))
const valibotTasks = v.array(v.object({ text: v.string(), done: v.boolean() }))
const boards: Record<string, Schema> = {
  zod: z.object({ todo: zodTasks, later: zodTasks }),
  valibot: v.object({ todo: valibotTasks, later: valibotTasks })
}

/** Makes one change of a board, in place. */
function changeBoard(chance: Chance, board: Board, text: string): string {
  const tasks = board[pick(chance, columns)]
  const put = (into: Task[], some: Task[]): unknown => into.splice(chance.whole(0, into.length), 0, ...some)
  const take = (): Task[] => tasks.splice(chance.whole(0, Math.max(0, tasks.length - 1)), 1)
  const changes = {
    tick: () => tasks.filter(() => chance.odds(0.5)).forEach((task) => task.done = !task.done),
    rename: () => Object.assign(tasks[0] ?? {}, { text }),
    add: () => put(tasks, [{ text, done: false }]),
    remove: take,
    move: () => put(tasks, take()),
    reverse: () => tasks.reverse(),
    transfer: () => put(board[pick(chance, columns)], take())
  }
  const [name, change] = pick(chance, Object.entries(changes))
  change()
  return name
}

/** Whether another task with a new text has taken the place of one that has gone. That equals a rename. */
function looksRenamed(before: Task[], after: Task[]): boolean {
  const lacks = (tasks: Task[], task: Task | undefined): boolean => tasks.every(({ text }) => text !== task?.text)
  const isReplaced = (task: Task, i: number): boolean =>
    task.note !== after[i]?.note && lacks(after, task) && lacks(before, after[i])
  return before.length === after.length && before.some(isReplaced)
}

for (const [library, schema] of Object.entries(boards)) {
  test(
    `keeps the hidden keys of elements without IDs, warns or refuses, when one update edits and moves them in ${library}`,
    slow,
    async (t) => {
      const warnings = t.capture(process, 'emitWarning')
      play(t, (chance) => {
        for (let round = 0; round < 20; round += 1) {
          const store = storeAt(new Clock(), 'ann')
          const [whole, older] = [records<Board>(store, 'board/'), records(store, 'board/', schema as StandardSchema<Board>)]
          const tasksOf = (texts: string): Task[] => [...texts].map((text) => ({ text, done: chance.odds(0.3), note: text }))
          const before = { todo: tasksOf('abcd'), later: tasksOf('xy') }
          const id = whole.insert(before)
          const meant = structuredClone(before)
          const made = Array.from({ length: chance.whole(1, 4) }, (_, i) => changeBoard(chance, meant, `text ${i}`))
          const [todo = [], later = []] = columns.map((column) => meant[column].map(({ text, done }) => ({ text, done })))
          const code = thrown(() => older.update(id, { todo, later }))
          if (code !== null) {
            const hasNewText = made.includes('rename') || made.includes('add') || made.includes('transfer')
            deepStrictEqual([code, made.length > 1 && hasNewText, whole.get(id)], ['ERR_OPTION', true, { id, ...before }])
            continue
          }
          deepStrictEqual(older.get(id), { id, todo, later })
          const hasWarned = warnings().length > 0
          if (columns.some((column) => looksRenamed(before[column], meant[column])) && hasWarned) continue
          const has = (...names: string[]): boolean => names.every((name) => made.includes(name))
          const mayWarn = (has('rename') && new Set(made).size > 1) || has('remove', 'add') || has('tick', 'transfer')
          if (!hasWarned || !mayWarn) deepStrictEqual(whole.get(id), { id, ...meant })
          // A new text may also mean another task, so the list warns although it keeps the note.
          if (!mayWarn && !has('rename')) deepStrictEqual(hasWarned, false)
        }
      })
    }
  )
}
