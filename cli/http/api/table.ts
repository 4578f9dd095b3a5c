/**
 * Lists the public routes with their parameters, fields and answers.
 *
 * The routes take their lists of fields from here, and so does the OpenAPI description.
 */
import { deletableKinds, kinds } from '../../common/kinds.js'
import { argsMax, batchNamesMax, rowsMax, settleMsMax } from '../../common/limits.js'
import { busEvents, changeEvents } from './event-table.js'
import { kept, once, repeated, valued, type Operations } from './operation.js'
import {
  answerOf,
  anyJson,
  arrayOf,
  instant,
  mapOf,
  objectOf,
  oneOf,
  ref,
  statistics,
  text,
  textOrNull,
  truth,
  whole
} from './schemas.js'
import { valueTable } from './value-table.js'

const stream = {
  names: text('A pattern with * and ?.'),
  old: truth('Start with what the host holds.'),
  lastEventId: text('Resume after this event.')
}

const members = valued(arrayOf(ref('Member')))

function probe(id: string, summary: string, field: string): Operations {
  return {
    get: {
      id,
      summary,
      answer: objectOf({ [field]: truth() }, { why: text() }),
      unless: `Not ${field}`,
      isPublic: true
    }
  }
}

export const table = {
  ...valueTable,
  '/names': {
    get: {
      id: 'listNames',
      summary: 'Lists a page of names with their values',
      query: {
        search: text('A part of the name, in any letter case.'),
        prefix: text(),
        kind: oneOf(kinds, 'Only names of this kind.'),
        order: oneOf(
          ['name', 'value', '-name', '-value'],
          'By value lists only counters, and takes no offset. A minus means descending.'
        ),
        descending: truth('Whether the highest come first.'),
        cursor: text('The "next" of an earlier answer.'),
        offset: whole('The rows to skip.'),
        limit: { ...whole(), default: 100, maximum: rowsMax },
        after: text('Start after this name, or at this cursor.'),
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
      answer: answerOf({ deleted: whole() }, { ...repeated, ...kept })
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
      answer: 'text/event-stream',
      events: changeEvents
    }
  },
  '/bus': {
    get: { id: 'listen', summary: 'Streams the events of the bus', query: stream, answer: 'text/event-stream', events: busEvents }
  },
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
      answer: objectOf(
        { host: text(), version: text(), journal: truth(), ...statistics },
        { generation: text('Only after a renewal.') }
      )
    }
  },
  '/health': {
    get: {
      id: 'getHealth',
      summary: 'Checks that the host is coherent',
      answer: answerOf(
        { host: text(), since: instant('When coherent last changed') },
        {
          closed: truth(),
          unwritable: text('Why the journal cannot be written.'),
          oldKey: text('Why the key file cannot be used, so that the old keys stay valid.'),
          oldFollows: text('Why the follow file cannot be used, so that the old follows stay.')
        }
      ),
      unless: 'Not coherent, or the key file cannot be used'
    }
  },
  '/alive': probe('getAlive', 'Checks that the host works', 'alive'),
  '/ready': probe('getReady', 'Checks that the host accepts writes', 'ready'),
  '/metrics': { get: { id: 'getMetrics', summary: 'Reads the metrics for Prometheus', answer: 'text/plain' } },
  '/openapi.json': { get: { id: 'getOpenApi', summary: 'Reads this description', answer: mapOf(anyJson('Any JSON.')) } }
} satisfies Record<string, Operations>

/** The parameters of the routes that only the status page uses. */
export const internalParameters: ReadonlyMap<string, string[]> = new Map([
  ['folders', ['prefix', 'after']],
  ['follows', ['search', 'limit']],
  ['rooms', ['search', 'limit']]
])

type Path = keyof typeof table

/** The fields that the body of a POST may have. */
export function bodyFieldsOf(path: Path): string[] {
  return Object.keys((table[path] as Operations).post?.body ?? {})
}

/** The parameters that a query may have. A name in the path may also be given as `name`. */
export function parametersOf(path: Path, method: keyof Operations = 'get'): string[] {
  return [...path.endsWith('{name}') ? ['name'] : [], ...Object.keys((table[path] as Operations)[method]?.query ?? {})]
}
