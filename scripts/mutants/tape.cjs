/**
 * Replaces tape in the copy. It only collects the tests, so that play.mjs can run them singly and in any order.
 */
const tape = require('tape')

const defined = []

module.exports = Object.assign((...args) => defined.push(args), tape, { whole: tape, defined })
