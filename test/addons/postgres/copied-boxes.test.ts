/**
 * Tests that a copy out of PostgreSQL leaves out what a pub has forgotten since its last compaction.
 */
import test from 'tape'
import { entriesOf } from '../../../addons/postgres/copy/to-entries.js'
import type { Row } from '../../../addons/postgres/rows/row.js'

const [head, author] = [{ at: 0, owner: 'pub' }, 'ann~1']

const storing = (seq: number, text: string): Row => ({
  ...head,
  runs: [{ author, kind: 'box', lines: [[seq, text, '', `secret${seq}`]] }]
})
const forgetting = (seq: number, text: string): Row => ({ ...head, runs: [], forgotten: [[author, seq, text, '']] })
const copied = (...rows: Row[]): string[] => [...entriesOf(rows, 'pub', '1').values()].join().match(/secret\d/g) ?? []

test('copies no forgotten box when its server has died before a compaction', (t) => {
  t.deepEqual(copied(storing(1, 'one'), storing(2, 'two'), forgetting(1, 'one')), ['secret2'])
  t.deepEqual(copied(storing(1, 'one'), forgetting(1, 'one'), storing(1, 'one')), ['secret1'], 'unless it was sent again')
  t.deepEqual(copied(storing(1, 'one'), storing(2, 'one'), forgetting(1, 'one')), ['secret2'], 'a newer box stays')
  t.end()
})
