/**
 * Defines the command `decode`.
 */
import type { Command } from 'commander'
import type { DecodeFlags } from './decode-run.js'
import { flag } from '../common/flags.js'

export function decodeCommand(program: Command): void {
  program.command('decode').summary('print captured traffic between hosts in readable form')
    .description(
      'Reads a capture of one direction of a connection from stdin, and prints each message. ' +
        'Authors are named if the capture includes the start of the session. Exit code 2 if the input is invalid; ' +
        'valid frames are still printed.'
    )
    .addOption(flag('--json', 'messages as JSON, one line each'))
    .addHelpText(
      'after',
      `
Examples:
  $ tcpflow -r capture.pcap -C -B 'src port 4000' | pull-gossip decode
  $ pull-gossip decode < frames | less -R`
    )
    .action(async (flags: DecodeFlags) => (await import('./decode-run.js')).decode(flags))
}
