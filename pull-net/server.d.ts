import { createServer } from 'pull-gossip/tcp'
export = createServer
