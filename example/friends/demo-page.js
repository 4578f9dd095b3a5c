/**
 * The part of the page that only the demo has: a first friend, and the switch that makes the pub lie.
 */
import { $ } from './dom.js'

/** Returns a function to call with each new app and the follow graph. */
export function demoPage(user, firstFriend) {
  let forgeries = 0
  function onRefused({ code, count, by }) {
    if (by !== 'us' || code !== 'signature') return
    forgeries += count
    $('refused').textContent = `This page refused ${forgeries} ${forgeries === 1 ? 'change' : 'changes'} from the pub: ` +
      'the signature did not fit. A pub can hold back a post, but cannot alter it.'
  }

  function open(app, graph) {
    app.store.on('refused', onRefused)
    const name = app.nameOf(app.me.identity)
    if (name.value !== undefined) return
    name.write(user === 'me' ? 'Ann' : user)
    graph.follow(firstFriend)
  }

  navigator.serviceWorker?.register('/offline.js').catch(() => {}) // Without it, the page loads only online.
  $('demo').hidden = false
  $('lying').onchange = () => fetch(`/lying?${$('lying').checked}`, { method: 'PUT' })
  fetch('/lying').then(async (response) => {
    $('lying').checked = await response.json()
    $('lying').disabled = false
  }).catch(() => {}) // Offline, the switch stays disabled.
  return open
}
