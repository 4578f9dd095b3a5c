/**
 * Defines the command `host` and its flags. `../host/run.ts` runs it.
 */
import { hostname } from 'node:os'
import type { Command, Option } from 'commander'
import type { HostFlags } from '../host/run.js'
import { schemaFlag } from '../common/database-url.js'
import { durableFlag, flag, generationFlag, limitFlag, listFlag, numberFlag, single, textFlag } from '../common/flags.js'
import { notesOn } from '../host/flag-warnings.js'
import { span } from '../common/parse-time.js'

export function hostCommand(program: Command): void {
  const host = program.command('host')
    .summary('run a host: a copy of the store that syncs with other hosts')
    .description(
      'Runs a host of the network until SIGINT or SIGTERM, then closes its links cleanly. ' +
        'Without --journal the store is only in memory. A restart then loses the changes that no peer has acknowledged; ' +
        'the peers restore the rest.'
    )
    .addHelpText(
      'after',
      `
Examples:
  $ pull-gossip host --host alpha --listen tcp://0.0.0.0:4000 --key-file network.key
  $ pull-gossip host --host beta --connect tcp://alpha.lan:4000 --key-file network.key --journal /var/lib/pull-gossip/beta
  $ pull-gossip host --net lunch --identity-file pub.secret --follow-file members.txt --listen tcp://0.0.0.0:4000
  $ pull-gossip host --tickets tickets.txt --journal rooms --listen ws://127.0.0.1:4000
  $ PULL_GOSSIP_HOST=gamma PULL_GOSSIP_CONNECT=tcp://a:4000,tcp://b:4000 pull-gossip host

One --connect address of any running host is enough: the host learns the other members, and dials them.
To listen beyond the loopback, a host needs --key-file, --identity-file, --tickets or tls://, or else --allow-anyone.
A key does not encrypt the traffic: use tls:// for that.
With --http-write, pages can connect by a WebSocket at /gossip of the HTTP address, as clients or as hosts.
They must come from that address, or from an --http-origin.`
    )
  const groups = [networkFlags(), securityFlags(), journalFlags(), endpointFlags(), runningFlags()]
  for (const option of groups.flat()) host.addOption(option)
  const notes = notesOn(host)
  host.action(async (flags: HostFlags) => {
    if (flags.tickets === undefined) return (await import('../host/run.js')).runHost(flags, notes())
    return (await import('../groups/run.js')).runTicketPub(flags, notes())
  })
}

/** Who the host is, and whom it links with. */
function networkFlags(): Option[] {
  return [
    textFlag('--host <name>', 'its name, unique in the network; for a signed host, only the name that commands use').default(
      hostname()
    ),
    listFlag('--listen <address>', 'an address to listen at, like tcp://0.0.0.0:4000'),
    listFlag(
      '--connect <address>',
      'a peer to stay connected to, like tcp://b:4000; separate several addresses of one peer with |'
    ),
    listFlag('--expect <host>', 'a host that is required for coherence, in addition to the peers that it connects to'),
    flag('--expect-all', 'require all members of the network for coherence'),
    flag('--no-mesh', 'dial only the --connect addresses, and tell the members no address of this host'),
    listFlag('--advertise <address>', 'the address at which members dial this host, if --listen is not that'),
    textFlag('--net <name>', 'the name of the network; hosts of other networks are refused'),
    generationFlag(),
    flag(
      '--stamps <rule>',
      'equal at all hosts: refuse a register that is dated over a minute ahead (near), or never (any); default: over 25 hours'
    ).choices(['near', 'any'])
  ]
}

/** Keys, identities and certificates. */
function securityFlags(): Option[] {
  return [
    single(textFlag('--key-file <path>', "a file with the network's key, or with two keys on two lines during a key rotation")),
    flag('--allow-anyone', 'listen beyond the loopback without a key, so that anybody who reaches the host can read and write'),
    single(textFlag('--identity-file <path>', 'sign and verify all changes, with this secret of `pull-gossip identity`')),
    single(
      textFlag('--follow-file <path>', 'the identities whose changes a signed host keeps: one a line, * for all, -ID to block')
    ),
    single(textFlag('--tickets <path>', 'be a pub of private groups, which it cannot read: one ticket a line, each for a room')),
    listFlag('--trust-proxy <address>', 'with --tickets: a proxy whose X-Forwarded-For is believed, like 10.0.0.5 or 10.0.0.0/8'),
    textFlag('--device <name>', 'tells the hosts of one identity apart; by default that of the journal, or random'),
    single(textFlag('--tls-cert <path>', 'the certificate of this host in PEM, for tls:// and to listen at wss://')),
    single(textFlag('--tls-key <path>', 'its private key in PEM')),
    single(textFlag('--tls-ca <path>', "the certificate of the network's own authority in PEM"))
  ]
}

function journalFlags(): Option[] {
  return [
    textFlag(
      '--journal <folder>',
      'the folder that keeps the store on disk, created if missing; with --tickets, also a postgres:// URL'
    ),
    schemaFlag(),
    durableFlag(),
    flag('--no-image', 'keep no image beside the journal: the folder is smaller, and a restart is slower'),
    flag('--restored', 'the journal is from a backup or a snapshot: keep its values, and write as a new author')
  ]
}

/** HTTP, pages, and the Unix socket. */
function endpointFlags(): Option[] {
  return [
    textFlag(
      '--http <address>',
      'where to serve HTTP and the page, like 127.0.0.1:8080; a port alone means the loopback'
    ),
    flag('--http-write', 'let requests over HTTP write and delete'),
    single(
      flag(
        '--http-token <token>',
        'a bearer token for HTTP, which a host with a key needs to serve values; prefer the environment variable'
      )
    ),
    listFlag('--http-name <name>', 'a host name to accept over HTTP, in addition to localhost and IP addresses'),
    listFlag('--http-origin <origin>', 'another origin whose pages may join at /gossip, like http://localhost:5173'),
    flag(
      '--http-clients',
      'with --key-file and --http-token: let pages of pull-gossip/client read and write at /gossip without the key'
    ),
    listFlag('--client-right <right>', 'a further right of every page of pull-gossip/client: sets, expire or delete'),
    flag('--socket <path>', 'the Unix socket that the other commands use').default(true, 'in a folder of this user'),
    flag('--no-socket', 'do not create a Unix socket')
  ]
}

/** Limits, the stop and the log. */
function runningFlags(): Option[] {
  return [
    flag('--expire-default <span>', 'the default lifetime of a new name').argParser(span),
    numberFlag('--ping-ms <ms>', 'time between pings'),
    limitFlag(),
    flag('--leave', 'on stop, hand its budgets to a peer; peers do not expect it until it is back'),
    flag('--json', 'write the log as lines of JSON'),
    flag('--quiet', 'do not log links that open and close')
  ]
}
