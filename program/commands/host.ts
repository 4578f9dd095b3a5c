/**
 * Defines the command `host` and its flags. `../host/run.ts` runs it.
 */
import { hostname } from 'node:os'
import type { Command } from 'commander'
import type { HostFlags } from '../host/run.js'
import { durableFlag, flag, limitFlag, listFlag, numberFlag, textFlag } from '../common/flags.js'
import { notesOn } from '../host/flag-notes.js'
import { span } from '../common/parse-time.js'

export function hostCommand(program: Command): void {
  const host = program.command('host')
    .summary('run a host until it is stopped')
    .description(
      'Runs a host of the network until SIGINT or SIGTERM, then closes its links cleanly. ' +
        'Without --journal the store is only in memory. A restart then loses the changes that no peer has acknowledged; ' +
        'the peers restore the rest.'
    )
    .addOption(
      textFlag('--host <name>', 'its name, unique in the network; for a signed host, only the name that commands use').default(
        hostname()
      )
    )
    .addOption(listFlag('--listen <address>', 'an address to listen at, like tcp://0.0.0.0:4000'))
    .addOption(listFlag(
      '--connect <address>',
      'a peer to stay connected to, like tcp://b:4000; separate several addresses of one peer with |'
    ))
    .addOption(listFlag('--expect <host>', 'a host that is required for coherence, in addition to the peers that it connects to'))
    .addOption(flag('--expect-all', 'require all members of the network for coherence'))
    .addOption(flag('--no-mesh', 'dial only the --connect addresses, and tell the members no address of this host'))
    .addOption(listFlag('--advertise <address>', 'the address at which members dial this host, if --listen is not that'))
    .addOption(textFlag('--net <name>', 'the name of the network; hosts of other networks are refused'))
    .addOption(textFlag(
      '--key-file <path>',
      "a file with the network's key, or with two keys on two lines during a key rotation"
    ))
    .addOption(textFlag('--identity-file <path>', 'sign and verify all changes, with this secret of `pull-gossip identity`'))
    .addOption(
      textFlag('--follow-file <path>', 'the identities whose changes a signed host keeps: one a line, * for all, -ID to block')
    )
    .addOption(textFlag('--device <name>', 'tells the hosts of one identity apart; by default that of the journal, or random'))
    .addOption(textFlag('--tls-cert <path>', 'the certificate of this host in PEM, for tls:// and to listen at wss://'))
    .addOption(textFlag('--tls-key <path>', 'its private key in PEM'))
    .addOption(textFlag('--tls-ca <path>', "the certificate of the network's own authority in PEM"))
    .addOption(textFlag('--journal <folder>', 'the folder that keeps the store on disk; created if missing'))
    .addOption(durableFlag())
    .addOption(flag('--restored', 'the journal is from a backup or a snapshot: keep its values, and write as a new author'))
    .addOption(textFlag(
      '--http <address>',
      'where to serve HTTP and the page, like 127.0.0.1:8080; a port alone means the loopback'
    ))
    .addOption(flag('--http-write', 'let requests over HTTP write'))
    .addOption(flag('--http-token <token>', 'a bearer token that requests over HTTP must send; prefer the environment variable'))
    .addOption(listFlag('--http-name <name>', 'a host name to accept over HTTP, in addition to localhost and IP addresses'))
    .addOption(listFlag('--http-origin <origin>', 'another origin whose pages may join at /gossip, like http://localhost:5173'))
    .addOption(
      flag('--http-clients', 'with --key-file: let pages of pull-gossip/client read and write at /gossip without the key')
    )
    .addOption(flag('--socket <path>', 'the Unix socket that the other commands use').default(true, 'in a folder of this user'))
    .addOption(flag('--no-socket', 'do not create a Unix socket'))
    .addOption(flag('--expire-default <span>', 'the default lifetime of a new name').argParser(span))
    .addOption(numberFlag('--ping-ms <ms>', 'time between pings'))
    .addOption(limitFlag())
    .addOption(flag('--leave', 'on stop, hand its budgets to a peer; peers do not expect it until it is back'))
    .addOption(flag('--json', 'write the log as lines of JSON'))
    .addOption(flag('--quiet', 'do not log links that open and close'))
    .addHelpText(
      'after',
      `
Examples:
  $ pull-gossip host --host alpha --listen tcp://0.0.0.0:4000 --http 8080
  $ pull-gossip host --host beta --connect tcp://alpha.lan:4000 --journal /var/lib/pull-gossip/beta
  $ pull-gossip host --net lunch --identity-file pub.secret --follow-file members.txt --listen tcp://0.0.0.0:4000
  $ PULL_GOSSIP_HOST=gamma PULL_GOSSIP_CONNECT=tcp://a:4000,tcp://b:4000 pull-gossip host

One --connect address of any running host is enough: the host learns the other members, and dials them.
Without --key-file or --identity-file, any client that reaches a listening address can join and write.
A key does not encrypt the traffic: use tls:// for that.
With --http-write, pages can connect by a WebSocket at /gossip of the HTTP address, as clients or as hosts.
They must come from that address, or from an --http-origin.`
    )
  const notes = notesOn(host)
  host.action(async (flags: HostFlags) => (await import('../host/run.js')).runHost(flags, notes()))
}
