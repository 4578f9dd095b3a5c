/**
 * Gives the names and options of signed stores, follow graphs and the members of a private group.
 */
import type { StoreOptions } from '../../../index.js'
import { createSecret, openGroup } from '../../../addons/entries/private.js'
import { followGraph, type FollowGraph, type Identity } from '../../../addons/entries/signed.js'
import type { Cryptography } from '../../../lib/protocol/signed/cryptography.js'
import { Follows } from '../../../lib/protocol/signed/follows.js'
import { identityIn } from '../../../lib/protocol/signed/identity.js'
import { nodeCryptography } from '../../../addons/signed/node-crypto.js'
import { Signed } from '../../../addons/signed/signed.js'
import { net, person } from '../../addons/signed/hosts.js'
import { machines, type Machine, type Script } from './script.js'

export const group = await openGroup(await createSecret())

const signers = Object.fromEntries(machines.map((machine) => {
  const { id, secret } = person(machine)
  return [machine, { id, cryptography: nodeCryptography(secret.export({ format: 'der', type: 'pkcs8' })) }]
})) as Record<Machine, { id: Identity; cryptography: Cryptography }>

export function isSigned(sort: Script['sort']): boolean {
  return sort === 'signed' || sort === 'graphs'
}

/** The host name of a machine's process. Messages print a name with a query differently, so a new name has one. */
export function nameOf(sort: Script['sort'], machine: Machine, renames = 0): string {
  if (isSigned(sort)) return `${signers[machine].id}/${machine}${renames}`
  if (renames === 0) return machine
  return sort === 'groups' ? `${machine}/${renames}` : `ws://${machine}${renames}?a`
}

/** What makes one store signed or private, and whom it follows. It avoids `signed()`, whose promises need real time. */
export class Mode {
  readonly options: Pick<StoreOptions, 'signed' | 'net' | 'group'>
  readonly #graph: FollowGraph | null

  constructor(sort: Script['sort'], machine: Machine, name: string) {
    const { id, cryptography } = signers[machine]
    const device = name.slice(id.length + 1)
    this.#graph = sort === 'graphs' ? followGraph({ hops: 2 }) : null
    if (this.#graph !== null) this.options = { net, signed: this.#graph.signedFor(id, cryptography, device) }
    else if (sort === 'signed') this.options = { net, signed: new Signed(id, cryptography, new Follows(true), device) }
    else this.options = sort === 'groups' ? { group } : {}
  }

  follow(machine: Machine): void {
    this.#graph?.follow(signers[machine].id)
  }

  /** Returns a test of whether the store follows a host at this instant. */
  reach(): (host: string) => boolean {
    const followed = this.#graph && new Set(this.#graph.value.keys())
    return (host) => followed?.has(identityIn(host)) ?? true
  }
}
