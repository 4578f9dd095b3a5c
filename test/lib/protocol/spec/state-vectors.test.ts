/**
 * Tests the specification's vectors of state: a store that gets these changes, in any order, has
 * this value and sends this digest.
 */
import test from 'tape'
import type { Store } from '../../../../index.js'
import { records } from '../../../../addons/entries/records.js'
import { pageOf } from '../../../docs/pages.js'
import { ann, bob, carl, eve, give, Hand, hashOf, hostOf, seal } from '../../../addons/signed/hosts.js'
import { Clock } from '../../../support/clock.js'
import { FakePeer, storeAt } from '../../../support/stores.js'

type Change = [author: string, seq: number, kind: string, name: string, part: string, expire: number | null, body: unknown]
type Result = { value?: unknown; rows?: unknown; lines?: string; digest?: string; digests?: Record<string, string> }
type Vector = { changes: Change[]; kind: string; name: string; result: Result }

function vectorsIn(page: string): Vector[] {
  const block = pageOf(`spec/${page}.md`).blocks.find(({ heading }) => heading === 'Test vectors')?.text ?? ''
  return block.replaceAll('ANN', ann.id).replaceAll('BOB', bob.id).trimEnd().split('\n\n').map((group) => {
    const lines = group.split('\n').map((line): unknown => JSON.parse(line))
    const [, , kind, name] = lines[0] as Change
    return { changes: lines.slice(0, -1) as Change[], kind, name, result: lines.at(-1) as Result }
  })
}

/** Each change comes first once and last once, and each two come in both orders. */
function ordersOf(changes: readonly Change[]): Change[][] {
  return changes.map((_, i) => [...changes.slice(i), ...changes.slice(0, i)])
}

function valueAt(store: Store, { kind, name }: Vector): unknown {
  if (kind === 'set') return [...store.set(name).value]
  return kind === 'counter' ? store.counter(name).value : store.register(name).value
}

for (const vector of vectorsIn('data-types')) {
  test(`has the value and the digest of the specification when it gets the changes of its ${vector.kind}`, async (t) => {
    const { value, lines = '', digest } = vector.result
    t.equal(hashOf(lines), digest)
    for (const changes of ordersOf(vector.changes)) {
      const clock = new Clock()
      const store = storeAt(clock, 'reader')
      const relay = new FakePeer(store.createStream()).hello().say({ a: {} })
      changes.forEach(([author, seq, k, name, part, , body], i) => {
        relay.say({ s: [i + 1, author], k, q: [seq], n: [name], p: [part], c: [body] })
      })
      clock.run(100)
      const newcomer = new FakePeer(store.createStream())
      clock.run(1)
      t.deepEqual([valueAt(store, vector), (newcomer.heard[0] as { x: string }).x], [value, digest])
      for (const peer of [relay, newcomer]) peer.stop()
      await close(clock, store)
    }
  })
}

for (const vector of vectorsIn('signed-stores')) {
  const isList = 'rows' in vector.result
  test(`has the value and the digests of the specification when it gets its signed ${isList ? 'posts' : 'register'}`, async (t) => {
    for (const changes of ordersOf(vector.changes)) {
      const clock = new Clock()
      const store = hostOf(clock, carl)
      const messages = changes.map(([author, seq, kind, name, part, expire, body]) => {
        return seal(author.startsWith(ann.id) ? ann : bob, author, kind, [{ seq, name, part, expire, body }])
      })
      give(clock, store, messages)
      const shown = isList ? { rows: postsAt(store) } : { value: valueAt(store, vector) }
      t.deepEqual({ ...shown, digests: digestsAt(clock, store, changes) }, vector.result)
      await close(clock, store)
    }
  })
}

test('shows no row when the ID of its register ends with 0, is shorter, or has upper case', async (t) => {
  const clock = new Clock()
  const store = hostOf(clock, ann)
  const id = '062f3f95a0000057ddbf9aa1b46231'
  for (const one of [id, id.replace(/1$/, '0'), id.slice(1), id.toUpperCase()])
    store.register(`${ann.id}/post/${one}`).write({ text: one })
  t.deepEqual(postsAt(store), [{ id: id + ann.id, text: id }])
  await close(clock, store)
})

function postsAt(store: Store): object[] {
  return records(store, 'post/').value.map((row) => Object.fromEntries(Object.entries(row).filter(([key]) => key !== '$by')))
}

/** Returns the digests that a store sends to a peer which has all these changes. */
function digestsAt(clock: Clock, store: Store, changes: readonly Change[]): object {
  const vector = Object.fromEntries([...changes].sort((a, b) => a[1] - b[1]).map(([author, seq]) => [author, seq]))
  const hand = new Hand(clock, store, eve, { vector, proof: { follows: 0 } }).claim({})
  clock.run(11_000)
  hand.stop()
  return Object.fromEntries(hand.heard.flatMap((frame) => ('digests' in frame ? Object.entries(frame.digests) : [])))
}

function close(clock: Clock, store: Store): Promise<unknown> {
  const closed = store.close()
  clock.run(60_000)
  return closed
}
