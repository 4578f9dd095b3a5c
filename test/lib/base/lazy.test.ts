/**
 * Tests that the lazy map and set count their entries like the built-in ones.
 */
import test from 'tape'
import { LazyMap, LazySet } from '../../../lib/base/lazy.js'

test('keeps its size when keys are added twice, deleted twice, and cleared', (t) => {
  const [map, set] = [new LazyMap<string, number>(), new LazySet<string>()]
  const steps = ['-a', '+a', '+a', '+b', '-a', '-a', 'clear', '+c']
  const sizes = steps.map((step) => {
    const key = step.slice(1)
    if (step.startsWith('+')) return [map.set(key, 1).size, set.add(key).size]
    return [map, set].map((table) => {
      if (step === 'clear') table.clear()
      else table.delete(key)
      return table.size
    })
  })
  t.deepEqual(sizes, [0, 1, 1, 2, 1, 1, 0, 1].map((size) => [size, size]))
  t.end()
})
