/**
 * A page that uses only stores of the main entry: what its bundle carries is weighed.
 */
export { createStore } from '../../../index.js'
