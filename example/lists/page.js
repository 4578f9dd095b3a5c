/**
 * Shows and edits the list. A set holds the items. Each field of an item is a register, so concurrent changes of two fields are both kept.
 */
import { createTab } from 'pull-gossip/browser'
import { register, set } from 'pull-gossip/kinds'

const dayMs = 86_400_000
const find = (selector) => document.querySelector(selector)

navigator.serviceWorker.register('/offline.js')
// Offline, the page takes the last user.
const user = await fetch('/user', { signal: AbortSignal.timeout(3_000) }).then((response) => response.json()).then(
  (name) => (localStorage.user = name ?? ''),
  () => localStorage.user
)
if (!user) {
  location.replace('/login?as=ann')
  await new Promise(() => {})
}
find('#user').textContent = user

const worker = () => new SharedWorker('/worker.js', { type: 'module', name: user }).port
const { store } = createTab(worker, { host: `${user}/${crypto.randomUUID()}`, kinds: [register, set] })
const items = store.use(set, 'items')
const fieldOf = (id, field) => store.use(register, `item/${id}/${field}`)

/** Functions that undo the last changes of this tab. */
const undos = []
function change(field, value) {
  const before = field.value
  field.write(value)
  undos.push(() => (before === undefined ? field.clear() : field.write(before)))
}
function add(text) {
  // Items sort by their age.
  const id = `${Date.now().toString(36)}-${crypto.randomUUID().slice(0, 8)}`
  fieldOf(id, 'text').write(text)
  items.add(id)
  undos.push(() => remove(id))
}
function remove(id) {
  items.delete(id)
  // The item's fields expire in a day.
  for (const field of ['text', 'done']) if (fieldOf(id, field).value !== undefined) fieldOf(id, field).extend(Date.now() + dayMs)
}

const rows = new Map()
function rowOf(id) {
  const row = document.createElement('li')
  const [done, text, button] = ['input', 'input', 'button'].map((tag) => row.appendChild(document.createElement(tag)))
  done.type = 'checkbox'
  done.onchange = () => change(fieldOf(id, 'done'), done.checked)
  text.onchange = () => {
    text.defaultValue = text.value
    change(fieldOf(id, 'text'), text.value)
  }
  text.onblur = () => showFields(id)
  button.textContent = 'Remove'
  button.onclick = ({ detail }) => {
    if (detail > 1) return // The second click of a double click lands on the next item.
    remove(id)
    undos.push(() => {
      for (const field of ['text', 'done']) if (fieldOf(id, field).value !== undefined) fieldOf(id, field).extend('never')
      items.add(id)
    })
  }
  rows.set(id, row)
  return row
}
function showFields(id) {
  const [done, text] = rows.get(id)?.children ?? []
  if (text === undefined) return
  done.checked = fieldOf(id, 'done').value ?? false
  // Do not replace what the user has typed, and not entered yet.
  if (text.value !== text.defaultValue) return
  text.value = fieldOf(id, 'text').value ?? ''
  text.defaultValue = text.value
}
function showItems() {
  const ids = items.values().sort()
  const here = new Set(ids)
  for (const [id, row] of rows) {
    if (here.has(id)) continue
    row.remove()
    rows.delete(id)
  }
  let next = find('ul').firstChild
  for (const id of ids) {
    const isNew = !rows.has(id)
    const row = rows.get(id) ?? rowOf(id)
    if (row === next) next = next.nextSibling
    else find('ul').insertBefore(row, next)
    if (isNew) showFields(id)
  }
}

items.on('change', showItems)
store.on('change', ({ name }) => {
  if (name.startsWith('item/')) showFields(name.split('/')[1])
  if (name === 'online') find('#online').textContent = store.use(register, 'online').value?.join(', ')
})
find('form').onsubmit = (event) => {
  event.preventDefault()
  add(event.target.text.value)
  event.target.reset()
}
find('#undo').onclick = () => undos.pop()?.()

const state = new BroadcastChannel(`state of ${user}`)
state.onmessage = ({ data }) => {
  if (data !== 'ask') find('#state').textContent = data
}
state.postMessage('ask')
