/**
 * Tests the settings of TLS at a database whose certificate names `localhost`, and has a private authority.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import test from 'tape'
import { roomsInPostgres } from '../../../lib/postgres/index.js'
import { warningsIn } from '../../postgres/warnings.js'
import { Authority, skip as skipTls } from '../../support/certificates.js'
import { Cluster, skip } from './cluster.js'

/** Resolves with "TLS", "plain", or the error. */
async function outcomeOf(url: string): Promise<string> {
  try {
    const database = await roomsInPostgres(url).connect()
    const rows = await database.query('select from pg_stat_ssl where ssl and pid = pg_backend_pid()')
    await database.close()
    return rows.length > 0 ? 'TLS' : 'plain'
  } catch (error) {
    return (error as Error).message
  }
}

test('connects as the URL asks, or names a cure that works', { skip: skip || skipTls }, async (t) => {
  warningsIn(t)
  const cluster = await Cluster.start()
  t.teardown(() => cluster.stop())
  const authority = new Authority()
  const { cert, key, ca } = authority.of('localhost')
  const file = cluster.write('ca.pem', ca)
  await cluster.sql("create user strict superuser password 'hush'; create user holder superuser")
  await cluster.stop()
  cluster.write('server.crt', cert)
  cluster.write('server.key', key)
  cluster.write('postgresql.auto.conf', "ssl = on\nssl_ca_file = 'ca.pem'")
  cluster.write('pg_hba.conf', 'host all test all trust\nhostssl all strict all scram-sha-256\nhostssl all holder all cert')
  await cluster.start()
  const byName = (query: string, user = 'test') => outcomeOf(`postgres://${user}@localhost:${cluster.port}/postgres?${query}`)

  t.equal(await byName('ssl=false'), 'plain')
  t.match(await byName('', 'strict:hush'), /sslmode=verify-full/)
  t.equal(await byName(`channel_binding=require&sslrootcert=${file}`, 'strict:hush'), 'TLS')
  for (const query of ['ssl=require', 'sslmode=require', 'sslrootcert=system', 'pgbouncer=true?sslmode=verify-full']) {
    t.match(await byName(query), /^ERR_CERTIFICATE.*sslmode=no-verify/, query)
  }
  t.equal(await byName('sslmode=no-verify'), 'TLS')

  const [cure = ''] = /\S+=FILE/.exec(await outcomeOf(`${cluster.url}?sslrootcert=${file}`)) ?? []
  const foreign = cluster.write('foreign.pem', new Authority().of('other').ca)
  t.equal(await outcomeOf(`${cluster.url}?${cure.replace('FILE', file)}`), 'TLS', 'the cure for another name')
  t.match(await outcomeOf(`${cluster.url}?${cure.replace('FILE', foreign)}`), /^ERR_CERTIFICATE/, 'still checks the authority')

  const forms = {
    der: new X509Certificate(ca).raw,
    utf16: Buffer.from(`\ufeff${ca}`, 'utf16le'),
    line: `${ca}`.replaceAll('\n', '\\n')
  }
  for (const [name, bytes] of Object.entries(forms))
    t.equal(await byName(`sslrootcert=${cluster.write(name, bytes)}`), 'TLS', name)
  for (const [name, bytes] of Object.entries({ page: '<html>', cut: ca.subarray(0, 200), key })) {
    t.match(await byName(`sslrootcert=${cluster.write(name, bytes)}`), /^ERR_CERTIFICATE.*holds no whole certificate/, name)
  }

  const own = authority.of('holder')
  const locked = createPrivateKey(own.key).export({ type: 'pkcs8', format: 'pem', cipher: 'aes-128-cbc', passphrase: 'hush' })
  const files = `sslrootcert=${file}&sslcert=${cluster.write('own.pem', own.cert)}&sslkey=${cluster.write('own.key', locked)}`
  t.match(await byName(files, 'holder'), /^ERR_CERTIFICATE.*sslpassword/)
  t.equal(await byName(`${files}&sslpassword=hush`, 'holder'), 'TLS')
})
