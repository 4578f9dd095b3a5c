/**
 * Loads the modules of example/friends/club into the test, from a copy that has the packed package.
 */
import { pathToFileURL } from 'node:url'
import type { SsbKeys } from '../../../lib/entries/signed.js'
import { installed } from './example.js'

export type Login = {
  fetch(path: string, options?: RequestInit): Promise<Response>
  json<Answer>(path: string, body?: unknown): Promise<Answer>
}

export function load<Module>(path: string): Promise<Module> {
  return import(pathToFileURL(`${installed('friends')}/club/${path}`).href) as Promise<Module>
}

/** Returns the login of a person who has this link. `more` replaces its settings. */
export async function memberIn(link: string, keys: SsbKeys, more: object = {}): Promise<Login> {
  const { Login } = await load<{ Login: new(settings: object) => Login }>('shared/login.js')
  const { origin, hash } = new URL(link)
  const proofs = (): object => Object.fromEntries(new URLSearchParams(hash.slice(1)))
  return new Login({ keys, identity: keys.id, net: 'friends', origin, proofs, ...more })
}
