/**
 * Tests how URLs of databases are read. test/system/postgres/tls.test.ts makes the connections.
 */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import pg from 'pg'
import test from 'tape'
import { roomsInPostgres } from '../../../addons/entries/postgres.js'
import { DatabaseUrl } from '../../../addons/postgres/url/database-url.js'
import type { TlsOptions } from '../../../addons/postgres/url/tls-files.js'
import { Authority, skip } from '../../support/certificates.js'
import { scratchFolder } from '../../support/scratch.js'
import { slow } from '../../support/slow.js'
import { thrown } from '../../support/thrown.js'
import { warningsIn } from '../../support/warnings.js'

const url = 'postgres://app:hush@127.0.0.1/rooms'
const read = (query: string, env = {}): DatabaseUrl => new DatabaseUrl(`${url}?${query}`, env)

/** What a client of `pg` would check. It does not connect. */
function checksOf(config: pg.ClientConfig): string {
  const ssl = new pg.Client(config).ssl as TlsOptions | false
  if (!ssl) return 'no TLS'
  if (ssl.rejectUnauthorized === false) return 'nothing'
  return `${ssl.ca ? 'own' : 'public'} authority, ${ssl.checkServerIdentity ? 'any' : 'this'} name`
}

test('checks certificates as pg 8 does, for each mix of its parameters', { ...slow, skip }, (t) => {
  warningsIn(t)
  const authority = new Authority()
  authority.of('db')
  const choices = [
    ['disable', 'prefer', 'require', 'verify-ca', 'verify-full', 'no-verify'].map((word) => `sslmode=${word}`),
    ['ssl=true', 'ssl=1', 'ssl=0', 'ssl=no-verify'],
    [`sslrootcert=${encodeURIComponent(join(authority.folder, 'ca.pem'))}`],
    ['uselibpqcompat=true']
  ]
  const queries = choices.reduce((heads, tails) => heads.flatMap((head) => [head, ...tails.map((tail) => `${head}&${tail}`)]), [
    ''
  ])
  const valid = queries.filter((query) => !/verify-ca(?!.*sslrootcert).*uselibpq/.test(query))
  t.deepEqual(
    valid.filter((query) => checksOf(read(query).openConfig()()) !== checksOf({ connectionString: `${url}?${query}` })),
    []
  )
  t.equal(thrown(() => read('sslmode=verify-ca&uselibpqcompat=true')), 'ERR_OPTION')
  t.end()
})

test('keeps the checks of a URL when it has sslnegotiation=direct', { skip }, (t) => {
  const authority = new Authority()
  authority.of('db')
  const checks = {
    '': 'public authority, this name',
    'sslmode=no-verify': 'nothing',
    [`sslrootcert=${encodeURIComponent(join(authority.folder, 'ca.pem'))}`]: 'own authority, this name'
  }
  for (const [query, expected] of Object.entries(checks)) {
    const config = read(`sslnegotiation=direct&${query}`).openConfig()()
    t.equal(checksOf(config), expected, query)
    t.equal(Reflect.get(new pg.Client(config), 'sslNegotiation'), 'direct')
  }
  t.end()
})

test('refuses a URL when it asks for TLS in a way that pg ignores', (t) => {
  const separators = ['?', ';', '&amp;', '& '].map((sign) => `pgbouncer=true${sign}sslmode=verify-full`)
  const names = ['sslMode=require', 'ssl-mode=REQUIRED', 'SSL Mode=Require', 'requiressl=1', 'tls=true', 'sslaccept=strict']
  names.push('sslRootCert=ca.pem', 'ssl-ca=ca.pem', 'tlsCAFile=ca.pem', 'application_name=pub;sslrootcert=ca.pem')
  for (const query of [...separators, ...names, '?sslmode=require', 'application_name=pub?ssl=true', 'channel_binding=true']) {
    t.equal(thrown(() => read(query)), 'ERR_OPTION', query)
  }
  for (const rest of ['&sslmode=require', '#sslmode=require', '?slmode=require', '?sslmode=', '?ssl=true&sslMode=disable'])
    t.equal(thrown(() => new DatabaseUrl(url + rest, {})), 'ERR_OPTION', rest)
  for (const PGSSLMODE of ['REQUIRE', 'verify_full', 'allow']) t.throws(() => read('', { PGSSLMODE }), /ERR_OPTION.*PGSSLMODE/)
  t.end()
})

test('takes the parameters that hosting services print', (t) => {
  const modes = {
    'sslmode=require&options=endpoint%3Dep-1': 'verify-full',
    'sslmode=require&supa=base-pooler.x&pgbouncer=true': 'verify-full',
    'sslmode=require&sslrootcert=system&uselibpqcompat=true': 'verify-full',
    'sslmode=require&channel_binding=require': 'verify-full',
    'channel_binding=require': 'verify-full',
    'ssl=require': 'verify-full',
    'ssl=false': 'disable',
    'host=/cloudsql/project:region:name': 'unset'
  }
  for (const [query, mode] of Object.entries(modes)) t.equal(read(query).tls, mode, query)
  t.equal(read('', { PGSSLMODE: 'require' }).tls, 'verify-full')
  t.end()
})

test('refuses what would have no effect, and shows no password', (t) => {
  const warnings = warningsIn(t)
  const empty = join(scratchFolder(), 'ca.pem')
  writeFileSync(empty, '')
  const words = {
    'sslrootcert=': /empty/,
    'schema=staging': /--schema/,
    'options=-c%20search_path%3Dstaging': /--schema/,
    'dbname=other': /dbname.*path/,
    'sslmode=require&channel_binding=required': /channel_binding/,
    'pgbouncer=true?sslmode=require': /join them with &/,
    'connect_timeout=10': /connect_timeout/,
    'sslmode=requrie': /sslmode/,
    'sslcert=ca.pem': /sslrootcert/,
    'password=a&hush': /behind the password/,
    'host=db?password=hush': /&/,
    'user=app#hush': /%23/
  }
  for (const [query, word] of Object.entries(words)) {
    t.throws(() => roomsInPostgres(`${url}?${query}`), new RegExp(`^(?!.*hush).*ERR_OPTION.*${word.source}`), query)
  }
  t.equal(thrown(() => read(`sslrootcert=${encodeURIComponent(empty)}`).openConfig()), 'ERR_CERTIFICATE')
  t.throws(() => read('', { PGSSLROOTCERT: 'ca.pem' }), /ERR_OPTION.*PGSSLROOTCERT/)
  t.doesNotThrow(() => read('password=a%3Bb%3Dc'), 'an escaped separator is a part of its value')
  roomsInPostgres(url.replace('hush', 'a@b'))
  t.match(warnings.join(), /%40/)
  t.end()
})

test('refuses a URL with which no connection can work', (t) => {
  for (const text of [`${url}?ssl=maybe`, `${url};password=hush`, 'postgres://a,b/rooms', 'postgres://a:1,b:2/rooms']) {
    t.equal(thrown(() => roomsInPostgres(text)), 'ERR_OPTION', text)
  }
  t.end()
})

test('names the address that pg dials when the query or the environment gives it', (t) => {
  t.equal(read('port=6432').label, '127.0.0.1:6432/rooms')
  t.equal(new DatabaseUrl('postgres://', { PGHOST: 'db', PGDATABASE: 'app' }).label, 'db/app')
  t.end()
})

test('takes a renewed file for a new connection, and the last one while it is missing', { skip }, (t) => {
  const authority = new Authority()
  const { cert } = authority.of('db')
  const file = join(authority.folder, 'ca.pem')
  const configOf = read(`sslrootcert=${encodeURIComponent(file)}`).openConfig()
  const first = configOf()
  writeFileSync(file, cert)
  const renewed = configOf()
  t.notDeepEqual(renewed, first)
  rmSync(file)
  t.deepEqual(configOf(), renewed)
  t.end()
})

test('refuses several hosts in the query or the environment, which pg would look up as one name', (t) => {
  t.throws(() => read('host=one,two'), /ERR_OPTION.*one host/)
  t.throws(() => new DatabaseUrl('postgres:///app', { PGHOST: 'one,two' }), /ERR_OPTION.*PGHOST.*one host/)
  t.equal(read('', { PGHOST: 'one,two' }).label, '127.0.0.1/rooms', 'the URL wins over the environment')
  t.equal(read('host=/run/a,b').label, '/run/a,b/rooms', 'a path may have a comma')
  t.end()
})
