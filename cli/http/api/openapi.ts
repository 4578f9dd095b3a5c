/**
 * Makes the OpenAPI 3.1 description from the table of routes. The build writes it into the package.
 */
import { queryOptions } from '../query-fields.js'
import type { Operation, Operations } from './operation.js'
import { components, ref, text, type Fields, type Schema } from './schemas.js'
import { table } from './table.js'

const nameInPath = { name: 'name', in: 'path', required: true, description: 'URL-encoded: a slash is %2F.', schema: text() }
const nameInQuery = { ...nameInPath, in: 'query', description: 'Any name, also . and .., which a path cannot carry.' }
const lastEventId = { name: 'Last-Event-ID', in: 'header', description: 'Overrides lastEventId.', schema: text() }

export function openApiOf(version: string): object {
  return {
    openapi: '3.1.0',
    info: {
      title: 'pull-gossip',
      version,
      description: 'The HTTP API of one host. Writes need --http-write. The manual is docs/operations/http.md of the package.',
      license: { name: 'MIT', identifier: 'MIT' }
    },
    servers: [
      // A proxy may serve the host below a path.
      { url: '.', description: 'The host that serves this description' },
      { url: 'http://{address}', variables: { address: { default: '127.0.0.1:8080', description: 'The value of --http' } } }
    ],
    security: [{}, { token: [] }],
    paths: pathsOf(),
    components: {
      schemas: components,
      securitySchemes: { token: { type: 'http', scheme: 'bearer', description: 'Required if the host has --http-token.' } }
    }
  }
}

/** A route of one name stands twice: as `/counters/{name}`, and as `/counters?name=`. */
function pathsOf(): object {
  const paths: Record<string, Record<string, object>> = {}
  const add = (path: string, method: string, operation: object): void => {
    paths[path] = { ...paths[path], [method]: operation }
  }
  for (const [path, operations] of Object.entries<Operations>(table)) {
    const bare = path.replace('/{name}', '')
    for (const [method, operation] of Object.entries(operations)) {
      add(path, method, described(operation, bare === path ? [] : [nameInPath]))
      if (bare !== path) add(bare, method, described({ ...operation, id: `${operation.id}ByQuery` }, [nameInQuery]))
    }
  }
  return paths
}

function parametersIn({ query = {}, body = {} }: Operation): object[] {
  const options: Fields = Object.fromEntries(
    Object.entries(body).filter(([name]) => queryOptions.includes(name))
      .map(([name, schema]) => [name, { ...schema, description: 'As in the body, whose value counts if both have one.' }])
  )
  const all = Object.entries({ ...query, ...options })
  const inQuery = all.map(([name, { description, ...schema }]) => ({ name, in: 'query', description, schema }))
  return 'lastEventId' in query ? [...inQuery, lastEventId] : inQuery
}

/** `naming` has the parameter that carries the name, if the route has one. */
function described(operation: Operation, naming: readonly object[]): object {
  const { id, summary, body, required = [], answer, events, unless, isPublic } = operation
  const content = typeof answer === 'string'
    ? { [answer]: { schema: events === undefined ? text() : dataOf(events) } }
    : json(answer)
  const failed = typeof answer === 'string' || unless === undefined
    ? {}
    : { 503: { description: `${unless}, or overloaded`, content: json({ anyOf: [answer, ref('Error')] }) } }
  return {
    operationId: id,
    summary,
    ...(isPublic === true ? { security: [] } : {}),
    parameters: [...naming, ...parametersIn(operation)],
    ...(body === undefined
      ? {}
      : {
        requestBody: {
          required: true,
          content: json({ type: 'object', properties: body, required, additionalProperties: false })
        }
      }),
    responses: {
      200: { description: 'Done', content },
      ...failed,
      default: { description: 'Refused or failed', content: json(ref('Error')) }
    }
  }
}

/** Generators take the schema of a stream for that of each event's data. */
function dataOf(events: Fields): Schema {
  return { anyOf: Object.entries(events).map(([names, data]) => ({ description: `The data of the event ${names}.`, ...data })) }
}

function json(schema: Schema): object {
  return { 'application/json': { schema } }
}
