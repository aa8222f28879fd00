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
  help: [
    'AOF-FLUSH-SLEEP <microsec>',
    '    Server will sleep before flushing the AOF, this is used for testing.',
  ],
  run,
}
