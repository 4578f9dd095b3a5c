/**
 * Tests the planting of bugs: every place exists, and the real code always comes back.
 */
import test from 'tape'
import { places } from './places.js'
import { plant, replace } from './plant.js'

function descriptorAt(name: keyof typeof places): PropertyDescriptor | undefined {
  return Object.getOwnPropertyDescriptor(places[name].owner.prototype, places[name].member)
}

test('replaces the code at every place, and restores it after two patches of one place', (t) => {
  const wrong = (Object.keys(places) as (keyof typeof places)[]).filter((name) => {
    const code = (): unknown => descriptorAt(name)?.[places[name].field]
    const before = code()
    const patch = replace(name, (real) => new Proxy(real, {}))
    const undo = plant([patch, patch])
    const isReplaced = code() !== before
    undo()
    return !isReplaced || code() !== before
  })
  t.deepEqual(wrong, [])
  t.end()
})

test('throws an error that names the place, and plants nothing, when a place is gone', (t) => {
  const place = places['whether a claim is believed']
  const { member } = place
  t.teardown(() => {
    place.member = member
  })
  place.member = 'moved'
  const before = descriptorAt('whether a claim can be made')
  const patches = [
    replace('whether a claim can be made', () => () => true),
    replace('whether a claim is believed', () => () => true)
  ]
  t.throws(() => plant(patches), /the place "whether a claim is believed" is gone: \w+ defines no method moved/)
  t.equal(descriptorAt('whether a claim can be made')?.get, before?.get)
  t.end()
})
