/**
 * Tests that the hash of a large name is exact, although it is computed over several turns.
 */
import { createHash } from 'node:crypto'
import test from 'tape'
import type { Store } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { FakePeer, storeAt } from '../../../support/stores.js'

/** The hash as spec/audits.md defines it. */
function expectedOf({ replica }: Store): string {
  const name = replica.log.names.find('set', 's')
  const cells = (name?.cells() ?? []).map(({ part, author, seq, expire, body }) => {
    return ['set', part, author.id, seq, expire, replica.kind('set').encode(body, part)]
  })
  const lines = [...cells, ['set', name?.expiry?.expire ?? null]].map((line) => Buffer.from(JSON.stringify(line)))
  return createHash('sha256').update(lines.sort((a, b) => a.compare(b)).join('\n')).digest('hex').slice(0, 32)
}

const deeds: Record<string, (store: Store, turn: number) => unknown> = {
  'nothing changes': () => null,
  'a hashed element is removed': (store, turn) => turn === 3 && store.set('s').delete('😀0'),
  'a hashed cell is lost': ({ replica }, turn) => {
    for (const cell of turn === 3 ? replica.log.names.find('set', 's')?.cells('=😀0') ?? [] : []) replica.drop(cell)
  },
  'an element is added in each turn': (store, turn) => store.set('s').add(`new${turn}`)
}

for (const [when, deed] of Object.entries(deeds)) {
  test(`answers with the present hash of a large set when ${when}`, slow, (t) => {
    const clock = new Clock()
    const store = storeAt(clock, 'a')
    for (let i = 0; i < 3_000; i += 1) store.set('s').add(`${i % 2 === 0 ? '😀' : '\uffee'}${i}`)
    const peer = new FakePeer(store.createStream()).hello('hand', { f: ['h'] }).say({ a: {}, u: 0, y: true })
    clock.run(100)
    peer.heard.length = 0
    peer.say({ g: [0, 1], r: ['s', ['set']] })
    const answer = (): string | undefined => /"h":"(\w+)"/.exec(JSON.stringify(peer.heard))?.[1]
    const play = (turn: number): void => {
      if (answer() !== undefined || turn === 100) return
      deed(store, turn)
      clock.soon(() => play(turn + 1))
    }
    play(0)
    clock.run(100)
    t.equal(answer(), expectedOf(store))
    t.end()
  })
}
