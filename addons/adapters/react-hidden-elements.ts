/**
 * Does to the page what React leaves undone when `Room` hides its children.
 *
 * `Room` adds no element to the page, and portals lie elsewhere. So only React's own tree tells which
 * elements are its children. React has linked each element to that tree since version 17. If a later
 * version does not, no element counts as a child, and only React's own hiding remains.
 */

/** Identifies one `Room`. A component above its children has it as the prop `owner`. */
export type Owner = object

type Fiber = { return?: Fiber | null; memoizedProps?: { owner?: unknown } | null }
type Style = { display: string; setProperty(name: string, value: string, priority: string): void }
type Element = {
  parentNode: object | null
  style: Style
  focus(options: { preventScroll: boolean }): void
  blur(): void
}
type Input = { target: object | null; stopPropagation(): void }
type Listen = (type: string, listener: (input: Input) => void, isCapturing: boolean) => void
type Page = {
  document: { activeElement: Element | null; body: Element; querySelectorAll(selector: string): Iterable<Element> }
  scrollY: number
  scrollTo(options: { top: number; behavior: 'instant' }): void
  addEventListener: Listen
  removeEventListener: Listen
}

const page = globalThis as unknown as Page

/** The input that a hidden element still gets: the rest of a gesture that began before. */
const lateInputs = [
  'pointermove',
  'pointerup',
  'pointercancel',
  'pointerout',
  'mousemove',
  'mouseup',
  'mouseout',
  'click',
  'touchmove',
  'touchend',
  'touchcancel',
  'drag',
  'dragend',
  'focusout'
]

/** React Native has no `document`. */
export function hasPage(): boolean {
  return 'document' in globalThis
}

/**
 * Blurs the focused element if it is a child, so that an editor can save. Returns a function that
 * restores the focus and the scroll position, which a page loses when its content is hidden.
 */
export function leavePlace(owner: Owner): () => void {
  const { document, scrollY: top } = page
  const focused = document.activeElement
  if (isChild(focused, owner)) focused?.blur()
  return () => {
    // The user may have gone on elsewhere in the page.
    if (document.activeElement !== document.body && document.activeElement !== focused) return
    focused?.focus({ preventScroll: true })
    if (page.scrollY < top) page.scrollTo({ top, behavior: 'instant' })
  }
}

/** Keeps input from the children, and hides those that are still shown. Returns a function that undoes it. */
export function disableChildren(owner: Owner): () => void {
  const block = (input: Input): void => {
    if (isChild(input.target, owner)) input.stopPropagation()
  }
  for (const type of lateInputs) page.addEventListener(type, block, true)
  // React 19.2 does not hide a portal that is rendered inside an element.
  const shown = outermostStyles(owner).filter(({ display }) => display !== 'none')
  const displays = new Map(shown.map((style) => [style, style.display]))
  for (const style of displays.keys()) style.setProperty('display', 'none', 'important')
  return () => {
    for (const type of lateInputs) page.removeEventListener(type, block, true)
    for (const [style, display] of displays) if (style.display === 'none') style.display = display
  }
}

function outermostStyles(owner: Owner): Style[] {
  const children = new Set<object | null>()
  const styles: Style[] = []
  for (const element of page.document.querySelectorAll('body *')) {
    const isInner = children.has(element.parentNode)
    if (!isInner && !isChild(element, owner)) continue
    children.add(element)
    // A form's field with the name "style" hides the form's own.
    if (!isInner && 'setProperty' in element.style) styles.push(element.style)
  }
  return styles
}

/** An editor may make elements of its own, which React does not know. Their nearest known parent decides. */
function isChild(element: (object & { parentNode?: object | null }) | null, owner: Owner): boolean {
  if (element === null) return false
  const key = Object.keys(element).find((one) => one.startsWith('__reactFiber$'))
  if (key === undefined) return isChild(element.parentNode ?? null, owner)
  for (let fiber = Reflect.get(element, key) as Fiber['return']; fiber != null; fiber = fiber.return) {
    if (fiber.memoizedProps?.owner === owner) return true
  }
  return false
}
