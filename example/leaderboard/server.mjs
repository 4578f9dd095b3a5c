/**
 * The server of a leaderboard. Visitors may add one point at a time, or delete a player.
 *
 * Copy this folder into a project that has pull-gossip installed, and run:
 *
 *     npm install vite react react-dom
 *     echo /scores/ >> .gitignore
 *     node server.mjs &
 *     npx vite
 *
 * To let only an admin delete, return `delete: id === 'admin'` from `authorize({ id })`. To let
 * only the server give points, return `write: false`, and increment the counters of `node.store`.
 */
import { createNode } from 'pull-gossip/node'

const isScore = ({ kind, name }) => kind === 'counter' && /^score\/.{1,30}$/.test(name)

const node = createNode({
  host: 'board',
  listen: 'ws://localhost:8080/gossip',
  journal: 'scores',
  authorize: () => ({
    write: (write) => isScore(write) && (write.amount === 1 || write.action === 'delete'),
    delete: true
  })
})
await node.ready()
console.log('ready')
