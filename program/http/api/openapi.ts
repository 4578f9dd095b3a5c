/**
 * Makes the OpenAPI 3.1 description from the table of routes. The build writes it into the package.
 */
import { components, ref, text, type Schema } from './schemas.js'
import { table, type Operation, type Operations } from './table.js'

const nameInPath = { name: 'name', in: 'path', required: true, description: 'URL-encoded: a slash is %2F.', schema: text() }

export function openApiOf(version: string): object {
  const paths = Object.entries<Operations>(table).map(([path, operations]) => [path, {
    ...(path.endsWith('{name}') ? { parameters: [nameInPath] } : {}),
    ...Object.fromEntries(Object.entries(operations).map(([method, operation]) => [method, described(operation)]))
  }])
  return {
    openapi: '3.1.0',
    info: {
      title: 'pull-gossip',
      version,
      description: 'The HTTP API of one host. Writes need --http-write. The manual is docs/http.md of the package.',
      license: { name: 'MIT', identifier: 'MIT' }
    },
    servers: [
      // A proxy may serve the host below a path.
      { url: '.', description: 'The host that serves this description' },
      { url: 'http://{address}', variables: { address: { default: '127.0.0.1:8080', description: 'The value of --http' } } }
    ],
    security: [{}, { token: [] }],
    paths: Object.fromEntries(paths) as object,
    components: {
      schemas: components,
      securitySchemes: { token: { type: 'http', scheme: 'bearer', description: 'Required if the host has --http-token.' } }
    }
  }
}

function described({ id, summary, query = {}, body, required = [], answer, unless, isPublic }: Operation): object {
  const content = typeof answer === 'string' ? { [answer]: { schema: text() } } : json(answer)
  const failed = typeof answer === 'string' || unless === undefined
    ? {}
    : { 503: { description: `${unless}, or overloaded`, content: json({ anyOf: [answer, ref('Error')] }) } }
  return {
    operationId: id,
    summary,
    ...(isPublic === true ? { security: [] } : {}),
    parameters: Object.entries(query).map(([name, { description, ...schema }]) => ({ name, in: 'query', description, schema })),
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

function json(schema: Schema): object {
  return { 'application/json': { schema } }
}
