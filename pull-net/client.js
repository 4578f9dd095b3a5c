module.exports = require('./index.js').connect
