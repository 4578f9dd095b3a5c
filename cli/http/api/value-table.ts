/**
 * Lists the routes that read and write one value, for each kind. They are a part of `table.ts`.
 */
import { kept, once, repeated, valued, type Operation, type Operations } from './operation.js'
import {
  answerOf,
  anyJson,
  arrayOf,
  mapOf,
  objectOf,
  oneOf,
  real,
  text,
  truth,
  until,
  whole,
  yes,
  type Fields,
  type Schema
} from './schemas.js'

const ttlMs = whole('The time to live. Required, except with clear.')
const numbers = { numbers: oneOf(['integer', 'bigint'], 'Selects the bigint counter, whose numbers are strings.') }
const amount = { anyOf: [whole(), text('Digits, for a bigint counter.')] }
const spanMs = { spanMs: { ...whole('The length of the window.'), default: 60_000 } }
const byIdentity = { byIdentity: truth("Of a signed host: also answer each identity's own value.") }
const identities = (value: Schema): Fields => ({
  byIdentity: { ...mapOf(value), description: 'The value of each identity that has one.' }
})
const counter = valued(amount, {}, { ...repeated, ...identities(amount) })
const register = valued(
  anyJson('Null if it is empty.'),
  { written: truth('False if it is empty.') },
  { ...identities(anyJson('Any JSON.')), ...kept }
)
const budget = valued(
  objectOf({ available: whole('What this host can spend now.'), left: whole() }),
  { granted: whole() },
  { spent: truth('False if too little was available.'), reclaimed: whole(), ...repeated }
)

function deletion(kind: string, query: Fields = {}): Operation {
  return {
    id: `delete${kind}`,
    summary: `Deletes what this host has seen of a ${kind.toLowerCase()}`,
    query: { ...query, ...once },
    answer: answerOf(
      { name: text(), deleted: truth('Whether the name was listed; at a signed host, with a part of its own identity.') },
      { ...repeated, ...kept }
    )
  }
}

export const valueTable = {
  '/counters/{name}': {
    get: { id: 'getCounter', summary: 'Reads a counter', query: { ...numbers, ...byIdentity }, answer: counter },
    post: {
      id: 'writeCounter',
      summary: 'Increments or decrements a counter',
      query: numbers,
      body: { increment: amount, decrement: amount, expire: until, ...once },
      answer: counter
    },
    delete: deletion('Counter', numbers)
  },
  '/registers/{name}': {
    get: { id: 'getRegister', summary: 'Reads a register', query: byIdentity, answer: register },
    post: {
      id: 'writeRegister',
      summary: 'Writes or clears a register',
      body: { value: anyJson('Any JSON.'), clear: yes, expire: until },
      answer: register
    },
    delete: deletion('Register')
  },
  '/sets/{name}': {
    get: {
      id: 'getSet',
      summary: 'Lists the elements of a set, or tests one',
      query: { has: text('The element to test. The value is then a boolean.'), ...byIdentity },
      answer: valued({ anyOf: [arrayOf(text()), truth()] }, {}, identities(arrayOf(text())))
    },
    post: {
      id: 'writeSet',
      summary: 'Clears a set, then removes elements, then adds elements',
      body: { add: arrayOf(text()), delete: arrayOf(text()), clear: truth(), expire: until },
      answer: valued(whole('The size of the set.'), { changed: whole('The elements that were added or removed.') }, kept)
    },
    delete: deletion('Set')
  },
  '/budgets/{name}': {
    get: { id: 'getBudget', summary: 'Reads a budget', answer: budget },
    post: {
      id: 'writeBudget',
      summary: 'Grants, spends or reclaims',
      body: {
        grant: whole(),
        spend: whole(),
        reclaim: yes,
        waitMs: real('How long spend waits for rights of other hosts.'),
        expire: until,
        peers: whole('Answer only when this many other hosts have the write.'),
        ...once
      },
      answer: budget
    }
  },
  '/windows/{name}': {
    get: { id: 'getWindow', summary: 'Reads the count within a span', query: spanMs, answer: valued(whole()) },
    post: {
      id: 'writeWindow',
      summary: 'Adds to a window',
      query: spanMs,
      body: { add: { ...whole(), default: 1 }, max: whole('Add nothing if the value would exceed this.') },
      answer: valued(whole(), {}, { added: truth('Only with max.') })
    }
  },
  '/distinct/{name}': {
    get: { id: 'getDistinct', summary: 'Estimates the number of different texts', answer: valued(whole()) },
    post: {
      id: 'writeDistinct',
      summary: 'Counts texts',
      body: { add: arrayOf(text()), expire: until },
      required: ['add'],
      answer: valued(whole())
    }
  },
  '/expiring-counters/{name}': {
    get: { id: 'getExpiringCounter', summary: 'Reads the count of the current period', answer: valued(whole()) },
    post: {
      id: 'writeExpiringCounter',
      summary: 'Increments, decrements or clears an expiring counter',
      body: { increment: whole(), decrement: whole(), clear: yes, ttlMs, ...once },
      answer: valued(whole(), {}, repeated)
    }
  },
  '/expiring-registers/{name}': {
    get: { id: 'getExpiringRegister', summary: 'Reads an expiring register', answer: register },
    post: {
      id: 'writeExpiringRegister',
      summary: 'Writes or clears an expiring register',
      body: { value: anyJson('Any JSON.'), clear: yes, ttlMs },
      answer: register
    }
  }
} satisfies Record<string, Operations>
