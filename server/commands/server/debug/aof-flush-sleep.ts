/**
 * DEBUG AOF-FLUSH-SLEEP: blocks the server for this many microseconds before each write to the append only
 * file.
 */
import type { Args } from '../../../../shared/resp/args.ts'
import type { NodeContext } from '../../../subsystems.ts'
import type { DebugSubcommand } from './subcommand.ts'

/** Like C's atoi, takes an invalid number as zero. */
function run({ reply, node }: NodeContext, args: Args): void {
  node.persistence.aof.flushDelay.us = Math.max(0, Number.parseInt(args.text(2), 10) || 0)
  reply.ok()
}

export const debugAofFlushSleep: DebugSubcommand = {
  name: 'AOF-FLUSH-SLEEP',
  least: 3,
  most: 3,
  usage: '<microseconds>',
  summary: 'Stalls the server this long ahead of each write to the append only file.',
  run,
}
