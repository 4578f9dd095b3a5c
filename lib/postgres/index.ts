/**
 * Public API of `pull-gossip/postgres`: rooms that several servers share. See docs/postgres.md.
 */
export type { PostgresPool } from './sql/pools.js'
export { roomsInPostgres, type PostgresOptions, type PostgresStorage } from './storage.js'
