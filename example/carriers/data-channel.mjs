/**
 * Two pages that sync over a WebRTC data channel. Bundle this module, load it in a page, and open
 * that page in two tabs. Both titles change to "2 tabs".
 */
import { createStore } from 'pull-gossip'
import { replicate } from 'pull-gossip/stream'

const store = createStore({ host: crypto.randomUUID() })
const tabs = store.counter('tabs')
tabs.subscribe(() => (document.title = `${tabs.value} tabs`))
tabs.increment()

const peer = new RTCPeerConnection()
const channel = peer.createDataChannel('gossip', { negotiated: true, id: 0 })
channel.onopen = () => replicate(store, channel, { id: 'other tab', onEnd: (error) => error && console.error(error.message) })

// The second tab says hello, the first makes an offer, and the second answers.
const signals = new BroadcastChannel('signals')
peer.onicecandidate = ({ candidate }) => candidate ?? signals.postMessage(peer.localDescription.toJSON())
signals.onmessage = async ({ data }) => {
  if (data !== 'hello') await peer.setRemoteDescription(data)
  if (data.type !== 'answer') await peer.setLocalDescription()
}
signals.postMessage('hello')
