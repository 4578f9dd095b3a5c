/**
 * Public API of `pull-gossip/socket.io`: an adapter that joins the Socket.IO servers of all nodes
 * in a network. Only this entry loads the package `socket.io-adapter`, which Socket.IO installs.
 */
export { createAdapter, type AdapterOptions } from '../adapters/socket-io.js'
