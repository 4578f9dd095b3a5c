/**
 * Enforces `channel_binding=require`. By itself, `pg` binds a login only if the server offers that.
 */
import type { Client } from 'pg'

/** @internal Call it before the client connects, so that a wrong login ends before `pg` sends the password. */
export function requireChannelBinding(client: Client): void {
  const { connection } = client
  let isBound = false
  const refuse = (): void => {
    const needs = 'channel_binding=require needs TLS, a login by SCRAM, and pg 8.14 or later'
    connection.emit('error', new Error(`the login has no channel binding: ${needs}`))
  }
  connection.on('authenticationCleartextPassword', refuse).on('authenticationMD5Password', refuse)
  connection.on('authenticationSASL', ({ mechanisms }: { mechanisms: string[] }) => {
    if (!mechanisms.includes('SCRAM-SHA-256-PLUS') || !('enableChannelBinding' in client)) refuse()
  })
  // `pg` fails the login if this message has a wrong signature.
  connection.on('authenticationSASLFinal', () => isBound = true)
  connection.on('authenticationOk', () => {
    if (!isBound) refuse()
  })
}
