/**
 * Opens a journal without its host, for the `journal` commands.
 */
import { budget } from '../../addons/entries/kinds.js'
import { signed, type Signed, type SignedOptions } from '../../addons/entries/signed.js'
import { readIdentity } from '../host/identity-file.js'
import { addedKinds, addedSignedKinds } from '../http/routes/added-kinds.js'
import { exits, Failure } from '../common/exit-codes.js'

/** The flags that open the journal of a signed host. */
export type SignedFlags = { identityFile?: string; net?: string }

/** The options of a store that say whose journal it opens, with the kinds that its host has. */
export type Owner = ({ host: string; audit: false } | { signed: Signed; net: string }) & {
  generation: string | undefined
  kinds: typeof idleKinds
}

/** An open budget would answer the requests in an export, and give shares to hosts that have ended. */
const idleKinds = addedKinds.map((kind) => (kind === budget ? { ...kind, open: () => ({ handle: () => ({}) }) } : kind))

/** Returns null if neither the journal nor a flag names an owner. */
export async function ownerOf(
  host: string | null,
  generation: string | null,
  { identityFile, net }: SignedFlags,
  follow: SignedOptions['follow'] = 'all'
): Promise<Owner | null> {
  // Only a signed journal has a `~` in the place of the host.
  if (identityFile === undefined && host?.includes('~') !== true) {
    return host === null ? null : { host, generation: generation ?? undefined, audit: false, kinds: idleKinds }
  }
  if (identityFile === undefined || net === undefined) {
    throw new Failure('a signed journal needs the --identity-file and the --net of its host.', exits.usage)
  }
  return {
    signed: await signed({ keys: (await readIdentity(identityFile)).keys, follow }),
    net,
    generation: generation ?? undefined,
    kinds: addedSignedKinds
  }
}

export function noJournalError(folder: string): Failure {
  return new Failure(`there is no journal in ${folder}. Give the folder that the host has as --journal.`)
}
