/**
 * Shows votes, a chat and who is here. Visitors' text goes into the page only as `textContent`.
 */
import { createClient } from 'pull-gossip/client'
import { choices, nameLengthMax, textLengthMax } from './shared.js'

const client = createClient({ keep: 'site' })
const [status, problem, votes, here, chat, form] = ['status', 'problem', 'votes', 'here', 'chat', 'say']
  .map((id) => document.getElementById(id))
const { who, text } = form.elements

/** Calls `show` with the value of a handle, now and after each change. */
function watch(handle, show) {
  handle.subscribe(() => show(handle.value))
  show(handle.value)
}

function element(tag, textContent, ...children) {
  const made = Object.assign(document.createElement(tag), { textContent })
  made.append(...children)
  return made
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

who.maxLength = nameLengthMax
who.value = `Guest ${Math.floor(Math.random() * 1_000)}`
const ownName = () => who.value.trim() || 'Guest'
who.oninput = () => client.here('here/', ownName())
client.here('here/', ownName())
watch(client.list('here/'), (entries) => here.replaceChildren(...entries.map(([, name]) => element('li', name))))

text.maxLength = textLengthMax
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
