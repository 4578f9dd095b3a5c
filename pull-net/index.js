/**
 * Stands in for the package pull-net, whose published version does not run on today's Node.
 *
 * Projects keep copies of this folder, so it may use only the public API of pull-gossip.
 */
'use strict'
const tcp = require('pull-gossip/tcp')

exports.createServer = tcp.createServer
exports.connect = tcp.connect
