/**
 * Public API of `pull-gossip/postgres`: rooms that several servers share. See docs/addons/postgres.md.
 */
export { copyToPostgres } from '../postgres/copy/copy-in.js'
export { copyFromPostgres, type CopyFromOptions } from '../postgres/copy/copy-out.js'
export type { CopyOptions } from '../postgres/copy/copying.js'
export type { PostgresPool } from '../postgres/sql/pools.js'
export { roomsInPostgres, type PostgresOptions, type PostgresStorage } from '../postgres/storage.js'
