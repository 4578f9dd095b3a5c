/**
 * Tests `Room`'s work on a page whose React links elements to its tree in an unknown way.
 */
import test from 'tape'
import { disableChildren, leavePlace } from '../../../addons/adapters/react-hidden-elements.js'

const links = { 'no link': {}, 'a link of another shape': { __reactFiber$x: { parent: null } } }

for (const [title, link] of Object.entries(links)) {
  test(`leaves an element alone, and restores the focus, when React gives it ${title}`, (t) => {
    const calls: string[] = []
    const note = (call: string) => (): void => void calls.push(call)
    const style = { display: '', setProperty: note('hide') }
    const field = { ...link, parentNode: null, style, blur: note('blur'), focus: note('focus') }
    const document = { activeElement: field, querySelectorAll: () => [field] }
    const page = { document, addEventListener() {}, removeEventListener() {} }
    Object.assign(globalThis, page)
    try {
      const restore = leavePlace({})
      disableChildren({})()
      restore()
    } finally {
      for (const name of Object.keys(page)) Reflect.deleteProperty(globalThis, name)
    }
    t.deepEqual(calls, ['focus'])
    t.end()
  })
}
