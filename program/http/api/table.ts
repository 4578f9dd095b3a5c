/**
 * Lists the public routes with their parameters, fields and answers.
 *
 * The routes take their lists of fields from here, and so does the OpenAPI description.
 */
import { deletableKinds, kinds } from '../../common/kinds.js'
import { argsMax, batchNamesMax, rowsMax, settleMsMax } from '../../common/limits.js'
import {
  answerOf,
  anyJson,
  arrayOf,
  instant,
  objectOf,
  oneOf,
  ref,
  statistics,
  text,
  textOrNull,
  truth,
  until,
  whole,
  type Fields,
  type Schema
} from './schemas.js'

export type Operation = {
  id: string
  summary: string
  query?: Fields
  body?: Fields
  /** The fields that the body must have. */
  required?: string[]
  /** The schema of a JSON answer, or the media type of any other. */
  answer: Schema | string
  /** Means that a check failed if the status is 503 and the answer has its usual form. */
  unless?: string
  /** Whether it needs no token. */
  isPublic?: true
}

export type Operations = Partial<Record<'get' | 'post' | 'delete', Operation>>

const once = {
  once: text('The name of a register that records this write, so that a repeat changes nothing.'),
  onceMs: whole('How long the record lasts.')
}
const repeated = { repeated: truth('The write was made before, by a request with the same once.') }
const expire = instant('When it ends')
const clear = { const: true }
const ttlMs = whole('The time to live. Required, except with clear.')
const numbers = { numbers: oneOf(['integer', 'bigint'], 'Selects the bigint counter, whose numbers are strings.') }
const amount = { anyOf: [whole(), text('Digits, for a bigint counter.')] }
const spanMs = { spanMs: { ...whole('The length of the window.'), default: 60_000 } }
const stream = {
  names: text('A pattern with * and ?.'),
  old: truth('Start with what the host holds.'),
  lastEventId: text('Resume after this event.')
}

/** The answer about one name. */
function valued(value: Schema, required: Fields = {}, optional: Fields = {}): Schema {
  return answerOf({ name: text(), value, ...required }, { expire, warning: text('A GET had the field of a write.'), ...optional })
}

const byIdentity = { byIdentity: truth("Of a signed host: also answer each identity's own value.") }
const identities = { byIdentity: { type: 'object', description: 'The value of each identity that has one.' } }
const counter = valued(amount, {}, { ...repeated, ...identities })
const register = valued(anyJson('Null if it is empty.'), { written: truth('False if it is empty.') }, identities)
const budget = valued(
  objectOf({ available: whole('What this host can spend now.'), left: whole() }),
  { granted: whole() },
  { spent: truth('False if too little was available.'), reclaimed: whole(), ...repeated }
)
const members = valued(arrayOf(ref('Member')))

function deletion(kind: string, query: Fields = {}): Operation {
  return {
    id: `delete${kind}`,
    summary: `Deletes what this host has seen of a ${kind.toLowerCase()}`,
    query: { ...query, ...once },
    answer: answerOf({ name: text(), deleted: truth('Whether the name was listed.') }, repeated)
  }
}

function probe(id: string, summary: string, field: string): Operations {
  return { get: { id, summary, answer: objectOf({ [field]: truth() }, { why: text() }), unless: `Not ${field}`, isPublic: true } }
}

export const table = {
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
      body: { value: anyJson('Any JSON.'), clear, expire: until },
      answer: register
    },
    delete: deletion('Register')
  },
  '/sets/{name}': {
    get: {
      id: 'getSet',
      summary: 'Lists the elements of a set, or tests one',
      query: { has: text('The element to test. The value is then a boolean.'), ...byIdentity },
      answer: valued({ anyOf: [arrayOf(text()), truth()] }, {}, identities)
    },
    post: {
      id: 'writeSet',
      summary: 'Clears a set, then removes elements, then adds elements',
      body: { add: arrayOf(text()), delete: arrayOf(text()), clear: truth(), expire: until },
      answer: valued(whole('The size of the set.'), { changed: whole('The elements that were added or removed.') })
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
        reclaim: { const: true },
        waitMs: { type: 'number', description: 'How long spend waits for rights of other hosts.' },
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
      body: { increment: whole(), decrement: whole(), clear, ttlMs, ...once },
      answer: valued(whole(), {}, repeated)
    }
  },
  '/expiring-registers/{name}': {
    get: { id: 'getExpiringRegister', summary: 'Reads an expiring register', answer: register },
    post: {
      id: 'writeExpiringRegister',
      summary: 'Writes or clears an expiring register',
      body: { value: anyJson('Any JSON.'), clear, ttlMs },
      answer: register
    }
  },
  '/names': {
    get: {
      id: 'listNames',
      summary: 'Lists a page of names with their values',
      query: {
        search: text('A part of the name, in any letter case.'),
        prefix: text(),
        kind: oneOf(kinds, 'Only names of this kind.'),
        order: oneOf(['name', 'value'], 'By value lists only counters, and takes no offset and no after.'),
        descending: truth('Whether the highest come first.'),
        cursor: text('The "next" of an earlier answer.'),
        offset: whole('The rows to skip.'),
        limit: { ...whole(), default: 100, maximum: rowsMax },
        after: text('Start after this name.'),
        afterKind: oneOf(kinds, 'The kind of that name.')
      },
      answer: answerOf(
        { rows: arrayOf(ref('Row')), next: textOrNull('The cursor of the following page; null if none follows.') },
        {
          total: whole('All names. The order by value omits it, like found and offset.'),
          found: whole('The names that match.'),
          offset: whole()
        }
      )
    },
    delete: {
      id: 'deleteNames',
      summary: 'Deletes the counters, registers and sets of one name, or of a prefix',
      query: {
        name: text(),
        prefix: { ...text(), minLength: 1 },
        kind: oneOf(deletableKinds, 'Only names of this kind.'),
        ...once
      },
      answer: answerOf({ deleted: whole() }, repeated)
    }
  },
  '/batch': {
    post: {
      id: 'writeBatch',
      summary: 'Increments many counters, and moves a position with them',
      body: {
        counts: {
          ...arrayOf({ type: 'array', prefixItems: [text(), whole()], minItems: 2, maxItems: 2 }),
          maxItems: batchNamesMax
        },
        position: objectOf({
          name: text('A register.'),
          before: anyJson('Its value now; null at first.'),
          after: anyJson('Its next value.')
        })
      },
      required: ['counts'],
      answer: answerOf({ taken: truth() })
    }
  },
  '/explain/{name}': {
    get: {
      id: 'explain',
      summary: 'Says which hosts hold a name, and why others do not',
      answer: valued(
        arrayOf(ref('Explanation')),
        {},
        { unfollowed: text('The owner of the name, if this host does not follow it.') }
      )
    }
  },
  '/events': {
    get: {
      id: 'watchChanges',
      summary: 'Streams changes and the events of the store',
      query: { ...stream, kind: oneOf(kinds, 'Only changes of this kind.') },
      answer: 'text/event-stream'
    }
  },
  '/bus': { get: { id: 'listen', summary: 'Streams the events of the bus', query: stream, answer: 'text/event-stream' } },
  '/bus/{name}': {
    post: {
      id: 'emit',
      summary: 'Emits an event',
      body: {
        args: { ...arrayOf(anyJson('Any JSON.')), maxItems: argsMax },
        settleMs: { ...whole('How long to wait until all hosts acknowledge it.'), maximum: settleMsMax },
        ...once
      },
      answer: answerOf(
        {
          name: text(),
          connected: whole('The connected hosts.'),
          drained: truth('False while the buffer for slow hosts is full: pause then.'),
          settled: { type: ['boolean', 'null'], description: 'Null without settleMs.' }
        },
        { why: text('Why settled is false.'), ...repeated }
      )
    }
  },
  '/peers': {
    get: {
      id: 'listPeers',
      summary: 'Lists links and expected hosts',
      answer: valued(arrayOf(ref('Peer')), { listening: textOrNull() })
    }
  },
  '/members': {
    get: { id: 'listMembers', summary: 'Lists the members of the network', answer: members },
    post: {
      id: 'removeMember',
      summary: 'Removes a member that is gone',
      body: { remove: text('Its name.') },
      required: ['remove'],
      answer: members
    }
  },
  '/stats': {
    get: {
      id: 'getStats',
      summary: 'Reads the statistics',
      answer: objectOf({ host: text(), version: text(), journal: truth(), ...statistics })
    }
  },
  '/health': {
    get: {
      id: 'getHealth',
      summary: 'Checks that the host is coherent',
      answer: answerOf(
        { host: text(), since: instant('When coherent last changed') },
        { closed: truth(), unwritable: text('Why the journal cannot be written.') }
      ),
      unless: 'Not coherent'
    }
  },
  '/alive': probe('getAlive', 'Checks that the host works', 'alive'),
  '/ready': probe('getReady', 'Checks that the host accepts writes', 'ready'),
  '/metrics': { get: { id: 'getMetrics', summary: 'Reads the metrics for Prometheus', answer: 'text/plain' } },
  '/openapi.json': { get: { id: 'getOpenApi', summary: 'Reads this description', answer: { type: 'object' } } }
} satisfies Record<string, Operations>

type Path = keyof typeof table

/** The fields that the body of a POST may have. */
export function bodyFieldsOf(path: Path): string[] {
  return Object.keys((table[path] as Operations).post?.body ?? {})
}

/** The parameters that a query may have. A name in the path may also be given as `name`. */
export function parametersOf(path: Path, method: keyof Operations = 'get'): string[] {
  return [...path.endsWith('{name}') ? ['name'] : [], ...Object.keys((table[path] as Operations)[method]?.query ?? {})]
}
