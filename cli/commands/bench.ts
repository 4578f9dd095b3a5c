/**
 * Defines the command `bench`.
 */
import type { Command } from 'commander'
import type { BenchFlags } from './bench-run.js'
import { flag, numberFlag } from '../common/flags.js'

export function benchCommand(program: Command): void {
  program.command('bench').summary('measure how fast pull-gossip is on this machine')
    .description(
      'Measures writes into a store, and replication between two nodes in this process over TCP. ' +
        'Also measures the latency from a write to the listener at the other node.'
    )
    .addOption(numberFlag('--changes <n>', 'the number of changes in each measurement').default(100_000))
    .addOption(flag('--json', 'the figures as JSON'))
    .addHelpText('after', '\nExample:\n  $ pull-gossip bench --changes 20000')
    .action(async (flags: BenchFlags) => (await import('./bench-run.js')).bench(flags))
}
