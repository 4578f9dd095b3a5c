/**
 * Finds the flag of a command that a user meant by an unknown flag or variable.
 */
import type { Command, Option } from 'commander'
import { distance } from 'fastest-levenshtein'

/** Flags, with the words that the library and other programs use for them. */
const otherWords: Readonly<Record<string, RegExp>> = {
  'key-file': /^((net|network|shared|cluster)-)?(keys?|secret|password|passphrase)(-file|-path)?$/,
  connect: /^(peers?|seeds?|join|hosts|nodes|servers|members|bootstrap|connect-to)$/,
  listen: /^(port|bind|addr|address|listen-(port|addr|address))$/,
  http: /^http-(port|listen|bind|host|addr|address)$/,
  'http-token': /^((api|auth|bearer)-)?token$/,
  token: /^(api|auth|bearer|http)-token$/,
  journal: /^(data|dir|path|folder|storage|(data|journal)-(dir|path|folder))$/,
  host: /^(name|id|node|(host|node)-?(name|id))$/,
  net: /^(network|cluster)(-name)?$/,
  'tls-cert': /^(cert|certificate|(tls-)?cert-file)$/,
  'tls-ca': /^(ca|(tls-)?ca-(file|cert))$/,
  'tls-key': /^(private-key|tls-key-file)$/,
  'expire-default': /^(expire|ttl)$/,
  expire: /^ttl$/,
  'expire-in': /^(expire|ttl)$/
}

/** Returns the flag that has another word for the same thing. `word` is like `data-dir`. */
export function flagByMeaning(word: string, { options }: Command): Option | undefined {
  return options.find((option) => otherWords[option.name()]?.test(word))
}

/**
 * Returns the flag that a word means or misspells. A word with a meaning is no misspelling: `key`
 * must never lead to `net`, which every peer sees.
 */
export function flagMeantBy(word: string, command: Command): Option | undefined {
  if (Object.values(otherWords).some((words) => words.test(word))) return flagByMeaning(word, command)
  const sorted = (text: string): string => text.split('').sort().join('')
  const farOf = (option: Option): number => (sorted(option.name()) === sorted(word) ? 1 : distance(word, option.name()))
  const [best] = command.options.toSorted((a, b) => farOf(a) - farOf(b))
  return best !== undefined && farOf(best) <= Math.max(1, word.length / 4) ? best : undefined
}

/** Returns `data-dir` for `PULL_GOSSIP_DATA_DIR`, in any case. Null without such a prefix. */
export function wordOf(variable: string): string | null {
  return /^pull[-_]?gossip[-_](.*)$/i.exec(variable)?.[1]?.toLowerCase().replaceAll('_', '-') ?? null
}
