/**
 * Tests the planting of bugs: every spot exists, and the real code always comes back.
 */
import test from 'tape'
import { spots } from './spots.js'
import { plant, replace } from './plant.js'

function descriptorAt(name: keyof typeof spots): PropertyDescriptor | undefined {
  return Object.getOwnPropertyDescriptor(spots[name].owner.prototype, spots[name].member)
}

test('replaces the code at every spot, and restores it after two patches of one spot', (t) => {
  const wrong = (Object.keys(spots) as (keyof typeof spots)[]).filter((name) => {
    const code = (): unknown => descriptorAt(name)?.[spots[name].field]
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

test('throws an error that names the spot, and plants nothing, when a spot is gone', (t) => {
  const spot = spots['whether a claim is believed']
  const { member } = spot
  t.teardown(() => {
    spot.member = member
  })
  spot.member = 'moved'
  const before = descriptorAt('whether a claim can be made')
  const patches = [
    replace('whether a claim can be made', () => () => true),
    replace('whether a claim is believed', () => () => true)
  ]
  t.throws(() => plant(patches), /the spot "whether a claim is believed" is gone: \w+ defines no method moved/)
  t.equal(descriptorAt('whether a claim can be made')?.get, before?.get)
  t.end()
})
