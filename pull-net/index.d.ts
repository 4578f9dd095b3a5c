export { connect, createServer } from 'pull-gossip/tcp'
