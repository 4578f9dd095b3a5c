module.exports = require('./index.js').createServer
