export { connect, createServer, type Connection, type Server } from 'pull-gossip/tcp'
