/**
 * Tests views that are opened between the changes of an index with many thousands of keys.
 */
import test from 'tape'
import { records, type FieldKey } from '../../../addons/entries/records.js'
import { Chance } from '../../../addons/sim/chance.js'
import { from } from '../../sim/seeds.js'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { storeAt } from '../../support/stores.js'
import { day, idOf } from './lists.js'

test('finds exactly the rows of a new view when rows with many keys are inserted, edited and deleted', slow, (t) => {
  const chance = new Chance(from)
  const store = storeAt(new Clock(), 'ann')
  const list = records(store, 'post/')
  const keys = Array.from({ length: 200 }, (_, i) => [`tag${i}`, i * day, -1 - i / 8]).flat()
  const someTags = (): FieldKey[] => Array.from({ length: chance.whole(0, 80) }, () => chance.pick(keys))
  const model = new Map<string, FieldKey[]>()
  let inserted = 0
  function insert(): void {
    const [id, tags] = [idOf(inserted), someTags()]
    inserted += 1
    store.register(`post/${id}`).write({ tags })
    model.set(id, tags)
  }
  function change(): void {
    const [id, old] = chance.pick([...model])
    const tags = chance.pick([null, old, old.slice(0, chance.whole(0, old.length)), [...old, chance.pick(keys)], someTags()])
    if (tags === null) {
      list.delete(id)
      model.delete(id)
    } else {
      list.update(id, { tags, editedAt: inserted })
      model.set(id, tags)
    }
  }
  function isWrong(key: FieldKey): boolean {
    const ids = [...model].filter(([, tags]) => tags.includes(key)).map(([id]) => id)
    return list.where('tags', key).value.map(({ id }) => id).join() !== ids.join()
  }

  for (let i = 0; i < 200; i += 1) insert()
  const wrong: FieldKey[] = []
  // Each key is new to `where`, so its view takes its rows from the index.
  for (const key of keys) {
    if (isWrong(key)) wrong.push(key)
    if (chance.odds(0.5)) insert()
    change()
  }
  t.deepEqual(wrong, [], `new views, SEED=${from}`)
  t.deepEqual(keys.filter(isWrong), [], 'the same views after all changes')
  t.end()
})
