/**
 * Tests the lists of signed stores.
 */
import test from 'tape'
import type { Store } from '../../../index.js'
import { records } from '../../../addons/entries/records.js'
import { ann, bob, eve, hostOf, link } from '../signed/hosts.js'
import { Clock } from '../../support/clock.js'
import { refuses } from '../../support/thrown.js'
import { cellsOf, day, titles } from './lists.js'

const postsOf = (store: Store) => records(store, 'post/')

/** Bob follows Ann and Eve. */
function start(eveSkewMs = 0) {
  const clock = new Clock()
  const anns = hostOf(clock, ann)
  const bobs = hostOf(clock, bob, { follow: [ann, eve] })
  const eves = hostOf(clock, eve, { now: () => clock.date() + eveSkewMs })
  for (const store of [anns, eves]) link(store, bobs)
  const post = (store: Store, title: string): string => {
    const id = postsOf(store).insert({ title })
    clock.run(500)
    return id
  }
  return { clock, anns, bobs, eves, post }
}

test('lists rows with their authors, and tells subscribers when the host blocks or follows', async (t) => {
  const { clock, anns, bobs, eves, post } = start(-50_000)
  let heard = ''
  postsOf(bobs).subscribe(() => heard = titles(postsOf(bobs)))
  post(anns, 'a')
  postsOf(eves).update(post(eves, 'e'), { title: 'E' })
  post(bobs, 'b')
  t.deepEqual(postsOf(bobs).value.map(({ $by }) => $by), [ann.id, eve.id, bob.id])
  bobs.me.block(eve.id)
  clock.run(500)
  t.equal(heard, 'a b')
  bobs.me.follow(eve.id)
  clock.run(500)
  t.equal(heard, 'a E b')
})

test("throws and changes nothing when a call would write another identity's row, or order a timeline", async (t) => {
  const { anns, bobs, post } = start()
  const hers = post(anns, 'a')
  const his = post(bobs, 'b')
  const herList = records(bobs, `${ann.id}/post/`)
  const before = cellsOf(bobs)
  refuses(t, () => postsOf(bobs).update(hers, { title: 'x' }), 'ERR_RIGHT', 'update')
  refuses(t, () => postsOf(bobs).delete(hers), 'ERR_RIGHT', 'delete')
  refuses(t, () => herList.insert({}), 'ERR_RIGHT', 'insert')
  refuses(t, () => herList.move(hers, {}), 'ERR_RIGHT', 'move')
  refuses(t, () => postsOf(bobs).update(his, { $by: ann.id }), 'ERR_OPTION', 'another author')
  refuses(t, () => postsOf(bobs).move(his, { before: hers }), 'ERR_OPTION', 'a move in a timeline')
  refuses(t, () => postsOf(bobs).insert({}, { before: hers }), 'ERR_OPTION', 'a place in a timeline')
  refuses(t, () => records(bobs, '_server/post/'), 'ERR_OPTION', 'names that pages would get')
  t.deepEqual(cellsOf(bobs), before)
})

test("keeps an author's row as it is when another identity imitates its names", async (t) => {
  const { clock, anns, bobs, eves, post } = start()
  const id = post(anns, 'true')
  const digits = id.slice(0, 30)
  for (const owner of ['', `${eve.id}/`, `${eve.id}/${ann.id}/`]) {
    eves.register(`${owner}post/${digits}`).write({ title: 'x', id, $by: ann.id })
    eves.register(`${owner}post/${digits}.title`).write(['false'])
  }
  clock.run(500)
  t.deepEqual(records(bobs, `${ann.id}/post/`).value, [{ id, title: 'true', $by: ann.id }])
  t.deepEqual(postsOf(bobs).value.filter((row) => row.id !== id), [{ id: digits + eve.id, title: 'false', $by: eve.id }])
})

test("orders one author's list, but not the timeline, when that author moves a row", async (t) => {
  const { clock, anns, bobs, post } = start()
  const id = post(anns, 'a')
  post(anns, 'b')
  records(anns, `${ann.id}/post/`).move(id, {})
  clock.run(500)
  t.deepEqual([titles(postsOf(bobs)), titles(records(bobs, `${ann.id}/post/`))], ['a b', 'b a'])
})

test('lists a row as the oldest while it is dated over a day ahead', async (t) => {
  const clock = new Clock()
  let skewMs = 0
  const posts = postsOf(hostOf(clock, ann, { now: () => clock.date() + skewMs }))
  const post = (title: string, aheadMs: number): void => {
    skewMs = aheadMs
    posts.insert({ title })
  }
  post('day', day)
  post('beyond', day + 1)
  post('a', 0)
  t.equal(titles(posts), 'beyond a day')
  post('fast', 2 * day)
  t.equal(titles(posts), 'a day beyond fast')
  post('b', 1_000)
  t.equal(titles(posts), 'fast a b day beyond')
})

test('dates a row by its repair when its author corrects a fast clock', async (t) => {
  for (let aheadMs of [day / 2, 365 * day]) {
    const clock = new Clock()
    const anns = hostOf(clock, ann, { stamps: 'near' })
    const eves = hostOf(clock, eve, { now: () => clock.date() + aheadMs, stamps: 'near' })
    postsOf(anns).insert({ title: 'a' })
    postsOf(eves).insert({ title: 'e' })
    aheadMs = 0
    clock.run(1_000)
    link(anns, eves)
    clock.run(120_000)
    postsOf(anns).insert({ title: 'b' })
    clock.run(1_000)
    for (const store of [anns, eves]) t.equal(titles(postsOf(store)), 'a e b')
  }
})

test("sorts a new row before one that it has seen when that row's clock is over skewMsMax ahead", async (t) => {
  const clock = new Clock()
  const anns = hostOf(clock, ann, { follow: [eve], stamps: 'any' })
  const eves = hostOf(clock, eve, { now: () => clock.date() + day / 24, stamps: 'any' })
  link(anns, eves)
  postsOf(eves).insert({ title: 'question' })
  clock.run(500)
  postsOf(anns).insert({ title: 'answer' })
  t.equal(titles(postsOf(anns)), 'answer question')
})
