/**
 * Public API of `pull-gossip/postgres`: rooms that several servers share. See docs/operations/postgres.md.
 */
export { copyToPostgres } from './copy/copy-in.js'
export { copyFromPostgres, type CopyFromOptions } from './copy/copy-out.js'
export type { CopyOptions } from './copy/copying.js'
export type { PostgresPool } from './sql/pools.js'
export { roomsInPostgres, type PostgresOptions, type PostgresStorage } from './storage.js'
