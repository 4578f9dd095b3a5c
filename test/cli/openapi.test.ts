/**
 * Checks the OpenAPI description with a validator, and against the answers of a running host.
 */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { Validator } from '@seriousme/openapi-schema-validator'
import { Ajv2020 } from 'ajv/dist/2020.js'
import test from 'tape'
import { listening, program } from '../support/built.js'
import { ask, events, post, read, served, until } from '../support/requests.js'

type Content = { content: Record<string, { schema: object }> }
type Operation = { parameters: { name: string }[]; requestBody?: Content; responses: Record<string, Content> }
type Description = { paths: Record<string, Record<string, Operation>>; components: object }

const shipped = readFileSync(join(dirname(program), 'openapi.json'), 'utf8')

/** The description, changed so that an answer with an undescribed field is invalid. */
const closed = JSON.parse(shipped, (_, value: { type?: unknown; properties?: unknown } | null) => (
  value?.type === 'object' && value.properties !== undefined ? { ...value, additionalProperties: false } : value
)) as Description

const operations = Object.entries(closed.paths).flatMap(([path, item]) => (
  Object.keys(item).map((method) => `${method.toUpperCase()} ${path}`)
))

const ajv = new Ajv2020({ allowUnionTypes: true, keywords: ['components'], formats: { int64: true, double: true } })

function faultsIn(value: unknown, { content }: Content, type = 'application/json'): string {
  return ajv.validate({ ...content[type]?.schema, components: closed.components }, value) ? '' : ajv.errorsText()
}

const expire = Date.now() + 3_600_000

/** Requests with their status and body. Every name is `a`. */
const requests: [request: string, status: number, body?: object][] = [
  ['POST /counters/a', 200, { increment: 2, expire, once: 'job', onceMs: 60_000 }],
  ['POST /counters/a', 200, { increment: 2, once: 'job' }],
  ['POST /counters/a', 409, { decrement: 1, once: 'job' }],
  ['POST /counters/a?numbers=bigint', 200, { increment: '18446744073709551616', expire: 'never' }],
  ['POST /counters/a?once=query&onceMs=60000&expire=never', 200, { increment: 1 }],
  ['GET /counters/a?numbers=integer', 200],
  ['GET /registers/a', 200],
  ['POST /registers/a', 200, { value: { on: [1] }, expire }],
  ['POST /sets/a', 200, { clear: true, delete: ['x'], add: ['y'], expire }],
  ['GET /sets/a', 200],
  ['GET /sets/a?has=y', 200],
  ['POST /budgets/a', 200, { grant: 5, expire, peers: 1 }],
  ['POST /budgets/a', 200, { spend: 1, waitMs: 1 }],
  ['POST /budgets/a', 200, { reclaim: true }],
  ['GET /budgets/a', 200],
  ['POST /windows/a?spanMs=3600000', 200, { add: 1, max: 5 }],
  ['POST /windows/a?max=5', 200, { add: 1 }],
  ['GET /windows/a', 200],
  ['POST /distinct/a', 200, { add: ['x', 'y'], expire }],
  ['GET /distinct/a', 200],
  ['POST /expiring-counters/a', 200, { increment: 1, ttlMs: 60_000 }],
  ['GET /expiring-counters/a', 200],
  ['POST /expiring-registers/a', 200, { value: 'x', ttlMs: 60_000 }],
  ['GET /expiring-registers/a', 200],
  ['POST /batch', 200, { counts: [['b/1', 1]], position: { name: 'position', before: null, after: 1 } }],
  ['GET /names', 200],
  ['GET /names?prefix=a&search=A&kind=set&limit=1', 200],
  ['GET /names?limit=1&descending=true', 200],
  ['GET /names?order=value&limit=1', 200],
  ['GET /names?order=-value', 200],
  ['GET /names?limit=501', 400],
  ['GET /explain/a', 200],
  ['POST /bus/a', 200, { args: [1] }],
  ['POST /bus/a', 200, { settleMs: 1 }],
  ['GET /events?names=a&kind=set&old=true', 200],
  ['GET /bus?old=true', 200],
  ['DELETE /counters/a?once=gone', 200],
  ['DELETE /counters/a?once=gone', 200],
  ['DELETE /registers/a', 200],
  ['DELETE /sets/a', 200],
  ['DELETE /names?prefix=b/&kind=counter', 200],
  ['GET /peers', 200],
  ['GET /members', 200],
  ['POST /members', 409, { remove: 'hub' }],
  ['GET /stats', 200],
  ['GET /health', 503],
  ['GET /alive', 200],
  ['GET /ready', 200],
  ['GET /metrics', 200],
  ['GET /openapi.json', 200]
]

/** The same requests with the name in the query. */
const all = requests.flatMap(([request, ...rest]): typeof requests => {
  const twin = request.replace(/\/a(\?|$)/, (_, more) => (more === '' ? '?name=a' : '?name=a&'))
  return [...new Set([request, twin])].map((one) => [one, ...rest])
})

test('the description in the package is valid OpenAPI', async (t) => {
  t.deepEqual(await new Validator().validate(JSON.parse(shipped) as Record<string, unknown>), { valid: true })
})

test('describes the width of every number, and the values of every map', (t) => {
  const vague: unknown[] = []
  JSON.parse(shipped, (_, value: Record<string, unknown> | null) => {
    const types = [value?.['type']].flat()
    if (types.includes('integer') && value?.['format'] !== 'int64') vague.push(value)
    if (types.includes('number') && value?.['format'] !== 'double') vague.push(value)
    if (types.includes('object') && (value?.['properties'] ?? value?.['additionalProperties']) === undefined) vague.push(value)
    return value
  })
  t.deepEqual(vague, [])
  t.end()
})

test('streams events whose data is as the description says', async (t) => {
  const { port: hubPort } = await served(t, 'hub', '--http-write', '--expect', 'alpha')
  const streams = ['/events', '/bus'].map((path) => ({ path, ...events(t, hubPort, `${path}?lastEventId=old`) }))
  await Promise.all(streams.map(({ response }) => response))
  await served(t, 'alpha', '--connect', `ws://127.0.0.1:${hubPort}/gossip`)
  await post(hubPort, '/sets/a', { add: ['x'], expire })
  await post(hubPort, '/bus/a', { args: [1] })
  await ask(hubPort, '/sets/a', { method: 'DELETE' })
  const names = (): Set<string> => new Set(streams.flatMap(({ text }) => text().match(/(?<=^event: ).*/gm) ?? []))
  const expected = ['host', 'skipped', 'connect', 'sync', 'coherent', 'change', 'delete', 'heard']
  await until(() => expected.every((name) => names().has(name)))
  t.deepEqual(expected.filter((name) => !names().has(name)), [])
  for (const { path, text } of streams) {
    const described = closed.paths[path]?.['get']?.responses[200] as Content
    for (const data of text().match(/(?<=^data: ).*/gm) ?? [])
      t.equal(faultsIn(JSON.parse(data), described, 'text/event-stream'), '', data)
  }
})

test('every route answers as the description says', async (t) => {
  const { uri } = await listening(t, 'hub')
  const { port } = await served(t, 'alpha', '--http-write', '--connect', uri, '--expect', 'absent')
  await until(async () => (await read<{ value: unknown[] }>(port, '/members')).value.length === 2)
  t.deepEqual(await read(port, '/openapi.json'), JSON.parse(shipped), 'the host serves what the package has')
  const untried = new Set(operations)
  for (const [request, status, body] of all) {
    const [method = '', target = ''] = request.split(' ')
    const { pathname, searchParams } = new URL(target, 'http://localhost')
    const path = pathname.replace(/\/a$/, '/{name}')
    const { parameters, requestBody, responses } = closed.paths[path]?.[method.toLowerCase()] as Operation
    untried.delete(`${method} ${path}`)
    const faults = [...searchParams.keys()].filter((key) => !parameters.some(({ name }) => name === key))
    if (body !== undefined) faults.push(faultsIn(body, requestBody as Content))
    const described = (responses[status] ?? responses['default']) as Content
    const [type = ''] = Object.keys(described.content)
    const sent = body === undefined ? {} : { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
    const answer = type === 'text/event-stream'
      ? await events(t, port, target).response.then(({ statusCode, headers }) => ({ status: statusCode, headers, body: '' }))
      : await ask(port, target, { method, ...sent })
    if (type === 'application/json') faults.push(faultsIn(JSON.parse(answer.body), described))
    t.deepEqual([answer.status, answer.headers['content-type']?.split(';')[0], faults.join('')], [status, type, ''], request)
  }
  t.deepEqual([...untried], [])
})
