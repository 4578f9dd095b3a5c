/**
 * Draws live handles without a framework. People's text goes into the page only as text.
 */

/** @type {(id: string) => any} */
export const $ = (id) => document.getElementById(id)

/**
 * Makes an element, and skips children that are false. A `key` tells the items of a list apart.
 *
 * @param {string} tag
 * @param {Record<string, unknown>} properties
 */
export function element(tag, { key, ...properties }, ...children) {
  const made = Object.assign(document.createElement(tag), properties)
  if (key !== undefined) made.dataset.key = String(key)
  made.append(...children.filter((child) => child !== false))
  return made
}

/** Gives an element these children. It keeps the nodes that are there, so that a focus or a begun click survives. */
export function show(parent, children) {
  const keys = new Set(children.map(keyOf))
  for (const old of [...parent.childNodes]) if (!keys.has(keyOf(old))) old.remove()
  children.forEach((fresh, i) => {
    const old = parent.childNodes[i] ?? null
    if (old !== null && keyOf(old) === keyOf(fresh)) update(old, fresh)
    else parent.insertBefore(fresh, old)
  })
  while (parent.childNodes.length > children.length) parent.lastChild.remove()
}

const keyOf = (node) => `${node.nodeName} ${node.dataset?.key}`

function update(old, fresh) {
  if (old.nodeValue !== fresh.nodeValue) old.nodeValue = fresh.nodeValue
  if (old instanceof Text) return
  if (old instanceof HTMLImageElement && old.dataset.key !== undefined) { // The club sets a photo's `src`, when it is near the screen.
    old.alt = fresh.alt
    return
  }
  for (const name of old.getAttributeNames()) if (!fresh.hasAttribute(name)) old.removeAttribute(name)
  for (const { name, value } of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value)
  old.onclick = fresh.onclick
  show(old, [...fresh.childNodes])
}

/**
 * Calls `draw(read)`, and again when a handle that it has read changes. `read(handle)` returns the
 * handle's value. Returns a function that asks for a new drawing.
 */
export function live(draw) {
  let stops = []
  let isDue = false
  function read(handle) {
    stops.push(handle.subscribe(drawSoon))
    return 'valueSoFar' in handle ? handle.valueSoFar : handle.value
  }
  function drawSoon() {
    if (isDue) return
    isDue = true
    setTimeout(() => {
      const before = stops
      stops = []
      isDue = false
      try {
        draw(read)
      } finally {
        for (const stop of before) stop()
      }
    }, 20)
  }
  drawSoon()
  return drawSoon
}
