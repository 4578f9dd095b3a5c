/**
 * Shows votes, a top ten, a chat and who is here. Visitors' text goes into the page only as text.
 */
import { createClient } from 'pull-gossip/client'
import { choices, nameLengthMax, songLengthMax, textLengthMax } from './shared.js'

// A hot reload would run this module again, and must not leave a second client connected.
const client = globalThis.gossipClient ??= createClient({ keep: 'site' })
const [status, problem, votes, songs, wish, here, chat, form] = 'status problem votes songs wish here chat say'.split(' ')
  .map((id) => document.getElementById(id))
const { who, text } = form.elements

/** Calls `show` with the value of a handle, now and after each change. */
function watch(handle, show) {
  handle.subscribe(() => show(handle.valueSoFar))
  show(handle.valueSoFar)
}

function element(tag, textContent, ...children) {
  const made = Object.assign(document.createElement(tag), { textContent })
  made.append(...children)
  return made
}

/** Keeps a form from sending a longer text. `maxLength` would cut a pasted one without a word. */
function limit(input, max) {
  input.addEventListener('input', () => input.setCustomValidity(input.value.length > max ? `Use up to ${max} characters.` : ''))
}

for (const choice of choices) {
  const counter = client.counter(`vote/${choice}`)
  const count = element('b', '')
  const button = votes.appendChild(element('button', `${choice} `, count))
  button.onclick = () => counter.increment()
  watch(counter, (value) => {
    count.textContent = value
  })
}

limit(wish.elements.song, songLengthMax)
wish.onsubmit = (event) => {
  event.preventDefault()
  const title = wish.elements.song.value.trim()
  if (title !== '') client.counter(`song/${title}`).increment()
  wish.reset()
}

function songItem(name) {
  const title = name.slice('song/'.length)
  const button = (sign, ariaLabel, onclick) => Object.assign(element('button', sign), { ariaLabel, onclick })
  const vote = button('+1', `Vote for ${title}`, () => client.counter(name).increment())
  // The second click of a double click lands on the next song.
  const remove = button('×', `Delete ${title}`, ({ detail }) => detail < 2 && client.delete({ kind: 'counter', name }))
  return element('li', '', element('span', title), element('b', ''), vote, remove)
}

// Items are kept while their song is listed, so that a vote of another visitor ends no click.
let songItems = new Map()
watch(client.query({ prefix: 'song/', kind: 'counter', order: 'value', descending: true, limit: 10 }), ({ rows }) => {
  const { activeElement } = document
  songItems = new Map(rows.map(({ name }) => [name, songItems.get(name) ?? songItem(name)]))
  for (const [i, { name, value }] of rows.entries()) {
    const item = songItems.get(name)
    item.querySelector('b').textContent = value
    if (songs.children[i] !== item) songs.insertBefore(item, songs.children[i] ?? null)
  }
  while (songs.children.length > rows.length) songs.lastChild.remove()
  activeElement?.focus({ preventScroll: true })
})

limit(who, nameLengthMax)
who.value = `Guest ${Math.floor(Math.random() * 1_000)}`
const ownName = () => who.value.trim() || 'Guest'
who.oninput = () => who.reportValidity() && client.here('here/', ownName())
client.here('here/', ownName())
watch(client.list('here/'), (entries) => here.replaceChildren(...entries.map(([, name]) => element('li', name))))

limit(text, textLengthMax)
form.onsubmit = (event) => {
  event.preventDefault()
  client.register(`chat/${Date.now()}-${Math.random().toString(36).slice(2)}`).write([ownName(), text.value])
  text.value = problem.textContent = ''
}
watch(client.list('chat/', { last: 50 }), (entries) => {
  chat.replaceChildren(...entries.map(([, [name, message]]) => element('li', '', element('b', name), element('span', message))))
  chat.scrollTop = chat.scrollHeight
})

watch(client.status, ({ coherent, pending }) => {
  status.dataset.coherent = coherent
  if (coherent) status.textContent = pending > 0 ? 'saving…' : 'live'
  else status.textContent = pending > 0 ? `offline, ${pending} to send` : 'offline'
})
client.on('refused', (write, code) => {
  problem.textContent = `The server refused ${write.name}: ${code}.`
})
client.on('unsure', (writes) => {
  problem.textContent = `${writes.length} of your writes may be lost.`
})
client.on('error', (error) => {
  problem.textContent = error.message
})
