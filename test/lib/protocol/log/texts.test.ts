/**
 * Compares the texts of a block of names with an array of strings, while texts are written, removed
 * and packed.
 */
import * as fc from 'fast-check'
import test from 'tape'
import { blockRows } from '../../../../lib/protocol/log/row-allocator.js'
import { NameTexts } from '../../../../lib/protocol/log/name-texts.js'
import { heapAfterGc } from '../../../support/gc.js'
import { character, holds } from '../../../support/property.js'
import { slow } from '../../../support/slow.js'

const text = fc.string({ unit: character, maxLength: 20 })
const step = fc.oneof(
  fc.record({ act: fc.constant('set' as const), i: fc.nat(40), text }),
  fc.record({ act: fc.constant('remove' as const), i: fc.nat(40), text }),
  fc.record({ act: fc.constant('pack' as const), i: fc.nat(40), text })
)

/** Writes a text in the same way as `Names`. */
function write(texts: NameTexts, i: number, string: string): void {
  texts.strings ??= []
  texts.strings[i] = string
}

test('reads and finds the same texts as an array of strings', async (t) => {
  await holds(
    t,
    'after every step',
    fc.property(fc.array(step, { maxLength: 60 }), text, (steps, other) => {
      const [texts, strings] = [new NameTexts(), new Map<number, string>()]
      return steps.every(({ act, i, text: given }) => {
        if (act === 'pack') texts.pack()
        else if (act === 'remove') {
          if (strings.delete(i)) texts.remove(i)
        } else if (!strings.has(i)) {
          strings.set(i, given)
          write(texts, i, given)
        }
        return [...strings].every(([at, string]) =>
          texts.at(at) === string && texts.has(at, string) && texts.has(at, other) === (string === other)
        )
      })
    })
  )
})

test('packs a block only at every 64th removal when names are added and removed', (t) => {
  const texts = new NameTexts()
  for (let i = 0; i < 4; i += 1) write(texts, i, `name ${i}`)
  texts.pack()
  let packed = 0
  const { pack } = texts
  texts.pack = () => {
    packed += 1
    pack.call(texts)
  }
  for (let i = 4; i < 644; i += 1) {
    write(texts, i, `name ${i}`)
    texts.remove(i - 4)
  }
  t.equal(packed, 10)
  t.end()
})

test('frees the memory of removed texts when other texts of their block stay', slow, (t) => {
  const texts = new NameTexts()
  const before = heapAfterGc()
  for (let i = 0; i < blockRows; i += 1) write(texts, i, String(i).repeat(10_000).slice(0, 10_000))
  texts.pack()
  const full = heapAfterGc() - before
  for (let i = 1; i < blockRows; i += 1) texts.remove(i)
  const left = heapAfterGc() - before
  t.ok(full > 9_000_000 && left < 1_000_000, `${full} bytes before, ${left} after`)
  t.equal(texts.at(0), '0'.repeat(10_000), 'and the one that stayed is whole')
  t.end()
})
