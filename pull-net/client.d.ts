import { connect } from 'pull-gossip/tcp'
export = connect
