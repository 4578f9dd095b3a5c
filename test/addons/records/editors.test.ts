/**
 * Tests rows of a signed store that other people may edit.
 */
import { setImmediate } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { buildSync } from 'esbuild'
import test from 'tape'
import { z } from 'zod'
import { createStore, type Store } from '../../../index.js'
import { asStored, records, signedRecords, withEditors } from '../../../addons/entries/records.js'
import { Clock } from '../../support/clock.js'
import { heapAfterGc } from '../../support/gc.js'
import { refuses } from '../../support/thrown.js'
import { World } from '../signed/graph/world.js'
import { ann, bob, carl, eve, hostOf, link, Machine, meet } from '../signed/hosts.js'
import { cellsOf, day, holdsText, longRows } from './lists.js'

const Plain = z.object({ title: z.string(), team: z.array(z.string()), state: z.string(), label: z.string().default('') })
const Issue = withEditors(Plain, { state: 'team', label: '*' })
const issuesOf = (store: Store) => signedRecords(store, 'issue/', Issue)

/** Ann has an issue whose team is Bob. All hosts are connected to hers. */
function start(eveAheadMs = 0, expire?: number) {
  const clock = new Clock()
  const [anns, bobs, carls] = [hostOf(clock, ann), hostOf(clock, bob), hostOf(clock, carl)]
  const eves = hostOf(clock, eve, { now: () => clock.date() + eveAheadMs })
  const cuts = [bobs, carls, eves].map((store) => link(store, anns))
  const fields = { title: 'Fire', team: [bob.id], state: 'open' }
  const id = issuesOf(anns).insert(fields, { expire: expire && clock.date() + expire })
  clock.run(500)
  const update = (store: Store, changes: object): void => {
    issuesOf(store).update(id, changes)
    clock.run(500)
  }
  const states = (): string => [anns, bobs, carls].map((store) => issuesOf(store).get(id)?.state).join()
  const nameOf = (field: string): string => `$edit/${ann.id}/issue/${id.slice(0, 30)}.${field}`
  return { clock, anns, bobs, carls, eves, cuts, id, update, states, nameOf }
}

test("shows an editor's edit in rows, views and changes, and says who made it", async (t) => {
  const { carls, bobs, id, update } = start()
  const [closed, changes] = [issuesOf(carls).where('state', 'closed'), issuesOf(carls).changes()]
  await changes.next()
  update(bobs, { ...issuesOf(bobs).get(id), state: 'closed' })
  t.deepEqual(closed.value.map(({ $by, $editedBy }) => [$by, $editedBy]), [[ann.id, { state: bob.id }]])
  t.equal((await changes.next()).value?.row?.state, 'closed')
})

test('finds an edited value in a long list whose index is not built', async (t) => {
  const { anns, bobs, update } = start()
  update(bobs, { state: 'closed' })
  for (let i = 0; i < longRows; i += 1) issuesOf(anns).insert({ title: '', team: [], state: 'open' })
  t.equal(records(anns, 'issue/', asStored(Issue, ['state'])).where('state', 'closed').newest(1).value.length, 1)
})

test('throws and changes nothing when a person may not edit every changed field', async (t) => {
  const { bobs, carls, id } = start()
  const before = [bobs, carls].map(cellsOf)
  refuses(t, () => issuesOf(carls).update(id, { label: 'x', state: 'closed' }), 'ERR_RIGHT', 'not in the team')
  refuses(t, () => issuesOf(bobs).update(id, { state: 'closed', team: [] }), 'ERR_RIGHT', "the author's field")
  refuses(t, () => issuesOf(bobs).delete(id), 'ERR_RIGHT', 'delete')
  t.deepEqual([bobs, carls].map(cellsOf), before)
  refuses(t, () => withEditors(Plain, { state: 'team', team: '*' }), 'ERR_OPTION', 'editors who name editors')
  refuses(t, () => withEditors(Issue, { title: '*' }), 'ERR_OPTION', 'rules that would replace others')
  refuses(t, () => records(createStore({ host: 'plain', time: new Clock() }), 'issue/', Issue), 'ERR_OPTION', 'not signed')
})

test('keeps what a removed editor had written, and ignores what she writes later', async (t) => {
  const { clock, anns, bobs, cuts, update, states } = start()
  update(bobs, { state: 'closed' })
  cuts[0]?.()
  update(anns, { team: [] })
  update(bobs, { state: 'late' })
  meet(clock, anns, bobs)
  t.equal(states(), 'closed,closed,closed')
})

test('lets no invalid value, stranger or date hide or freeze a row', async (t) => {
  const { clock, anns, bobs, eves, id, update, states, nameOf } = start(day)
  eves.register(nameOf('state')).write([0, 'forged'])
  update(eves, { label: 'from tomorrow' })
  t.equal(states(), 'open,open,open')
  update(bobs, { state: 'closed', label: 'today' })
  eves.register(nameOf('label')).write([0, 42])
  clock.run(500)
  t.deepEqual([states(), issuesOf(anns).get(id)?.label], ['closed,closed,closed', 'today'])
})

test('shows an edit that the author makes without the editors in her schema', async (t) => {
  const { clock, anns, bobs, id, update, states } = start()
  update(bobs, { state: 'closed' })
  records(anns, 'issue/', Plain).update(id, { state: 'from an old app' })
  clock.run(500)
  t.equal(states(), 'from an old app,from an old app,from an old app')
})

test("erases an editor's text when the author replaces it, or deletes the row", async (t) => {
  const { clock, anns, bobs, carls, id, update } = start()
  update(bobs, { state: 'first secret', label: 'second secret' })
  update(anns, { state: 'open' })
  t.deepEqual([holdsText(carls, 'first secret'), holdsText(carls, 'second secret')], [false, true])
  issuesOf(anns).delete(id)
  clock.run(500)
  t.deepEqual([issuesOf(bobs).get(id), holdsText(carls, 'secret')], [undefined, false])
})

test('hides the edits of a blocked editor, and keeps edits as long as their extended row', async (t) => {
  const { clock, anns, bobs, carls, id, update, states } = start(0, 60_000)
  update(bobs, { state: 'closed' })
  carls.me.block(bob.id)
  t.equal(states(), 'closed,closed,open')
  issuesOf(anns).extend(id, clock.date() + 200_000)
  clock.run(100_000)
  t.equal(states(), 'closed,closed,closed')
  clock.run(200_000)
  t.equal(holdsText(anns, 'closed'), false)
})

test('keeps an edit that is made after its row has lost its expiry, although an earlier edit expires', async (t) => {
  const { clock, anns, bobs, id, update, states } = start(0, 60_000)
  update(bobs, { state: 'closed' })
  issuesOf(anns).extend(id, 'never')
  clock.run(500)
  update(bobs, { state: 'reopened' })
  clock.run(100_000)
  t.equal(states(), 'reopened,reopened,reopened')
})

test('shows the earlier value while an editor is unfollowed, also in views, and calls the listeners', async (t) => {
  const world = new World()
  const [anns, bobs] = [world.device(ann), world.device(bob)]
  anns.graph.follow(bob.id)
  bobs.graph.follow(ann.id)
  const issues = issuesOf(anns.store)
  const id = issues.insert({ title: 'Fire', team: [bob.id], state: 'open' })
  world.meet(anns, bobs)
  issuesOf(bobs.store).update(id, { state: 'closed' })
  world.meet(anns, bobs)
  const [closed, seen] = [issues.where('state', 'closed'), new Array<string>()]
  closed.subscribe(() => seen.push(`${closed.value.length} ${issues.get(id)?.state}`))
  for (const call of ['unfollow', 'follow'] as const) {
    anns.graph[call](bob.id)
    world.clock.run(500)
  }
  t.deepEqual(seen, ['0 open', '1 closed'])
})

test("shows edits in one author's list, and keeps the row's object when a stranger writes", async (t) => {
  const { clock, carls, bobs, eves, id, update, nameOf } = start()
  const issues = signedRecords(carls, `${ann.id}/issue/`, Issue)
  t.deepEqual(issues.value.map(({ $editedBy }) => $editedBy), [{}])
  update(bobs, { state: 'closed' })
  const row = issues.get(id)
  eves.register(nameOf('state')).write([0, 'forged'])
  clock.run(500)
  t.deepEqual([row?.state, issues.get(id) === row, Object.isFrozen(row?.$editedBy)], ['closed', true, true])
})

test("dates an editor's update by its own clock when a stranger's write is dated ahead", async (t) => {
  const { clock, anns, bobs, carls, eves, cuts, update, states, nameOf } = start(day)
  update(anns, { team: [bob.id, carl.id] })
  eves.register(nameOf('state')).write([0, 'forged'])
  clock.run(500)
  cuts[1]?.()
  update(bobs, { state: 'earlier' })
  update(bobs, { state: 'still earlier' })
  update(carls, { state: 'later' })
  meet(clock, anns, carls)
  t.equal(states(), 'later,later,later')
})

const Resolved = withEditors(
  Plain.extend({ reason: z.string().default('') }).refine(({ title, state, reason }) =>
    (state === 'closed') === (reason !== '') && (!title.startsWith('Done') || state === 'closed')
  ),
  { state: 'team', reason: 'team', label: '*' }
)

test("keeps two edits that need each other when somebody else's edit is invalid", async (t) => {
  const { clock, anns, bobs, eves, id, nameOf } = start()
  eves.register(nameOf('label')).write([0, 42])
  signedRecords(bobs, 'issue/', Resolved).update(id, { state: 'closed', reason: 'wet' })
  clock.run(500)
  t.deepEqual(signedRecords(anns, 'issue/', Resolved).get(id)?.$editedBy, { reason: bob.id, state: bob.id })
})

test("keeps a row valid when an editor takes back an edit on which the author's change relies", async (t) => {
  const { clock, anns, bobs, id } = start()
  signedRecords(bobs, 'issue/', Resolved).update(id, { state: 'closed', reason: 'wet' })
  clock.run(500)
  signedRecords(anns, 'issue/', Resolved).update(id, { title: 'Done: fire' })
  void bobs.deleteAll({ prefix: '$edit/' })
  clock.run(500)
  t.equal(signedRecords(anns, 'issue/', Resolved).get(id)?.state, 'closed')
})

test('erases the edits of a row that was deleted while its editor ran without the list', async (t) => {
  const clock = new Clock()
  const [anns, bobs] = [hostOf(clock, ann), new Machine(clock, bob)]
  const id = issuesOf(anns).insert({ title: 'Fire', team: [bob.id], state: 'open' })
  meet(clock, anns, bobs.host)
  issuesOf(bobs.host).update(id, { state: 'secret' })
  meet(clock, anns, bobs.host)
  issuesOf(anns).delete(id)
  meet(clock, anns, bobs.restart())
  t.equal(holdsText(anns, 'secret'), true)
  issuesOf(bobs.host)
  meet(clock, anns, bobs.host)
  t.equal(holdsText(anns, 'secret'), false)
})

test("frees each closed store of a host, as of a room, and erases an editor's text through the next", async (t) => {
  const clock = new Clock()
  const [anns, bobs] = [hostOf(clock, ann), hostOf(clock, bob)]
  link(anns, bobs)
  const id = issuesOf(anns).insert({ title: 'Fire', team: [bob.id], state: 'open' })
  clock.run(500)
  const visit = async (use: (store: Store) => unknown): Promise<WeakRef<Store>> => {
    const store = createStore({ gossip: bobs.core })
    use(store)
    clock.run(500)
    const closed = store.close()
    clock.run(500)
    await closed
    return new WeakRef(store)
  }
  const first = await visit((store) => issuesOf(store).update(id, { state: 'secret' }))
  issuesOf(anns).delete(id)
  clock.run(500)
  await visit(issuesOf)
  await setImmediate()
  heapAfterGc()
  t.deepEqual([first.deref() === undefined, holdsText(anns, 'secret'), holdsText(bobs, 'secret')], [true, false, false])
})

test('leaves the code for editors out of a bundle that has none', async (t) => {
  const resolveDir = fileURLToPath(new URL('.', import.meta.url))
  const hasEditors = (names: string): boolean => {
    const stdin = { contents: `export { ${names} } from '../../../addons/entries/records.ts'`, resolveDir }
    const [bundle] = buildSync({ stdin, bundle: true, format: 'esm', write: false }).outputFiles
    return /\$edit\/|writesByIdentity/.test(bundle?.text ?? '')
  }
  t.deepEqual(['signedRecords', 'signedRecords, withEditors'].map(hasEditors), [false, true])
})
