/** DEBUG subcommands of a line or two. */
import { latin1, latin1Bytes } from '../../../../shared/bytes/text.ts'
import type { DebugSubcommand } from './subcommand.ts'

export const smallSubcommands: DebugSubcommand[] = [
  {
    name: 'CHANGE-REPL-ID',
    least: 2,
    most: 2,
    summary: 'Begins a new replication history, so that replicas need a full copy when they next connect.',
    run({ reply, server, node }) {
      server.logger.notice('Changing replication IDs after receiving change-repl-id')
      node.replication.history.renew()
      reply.ok()
    },
  },
  {
    name: 'ERROR',
    least: 3,
    most: 3,
    usage: '<string>',
    summary: 'Answers with this text as an error, for the tests of clients.',
    // As in Redis, this error is not counted.
    run: ({ reply }, args) => reply.raw(latin1Bytes(`-${args.text(2).replace(/[\r\n]/g, ' ')}\r\n`)),
  },
  {
    name: 'LOG',
    least: 3,
    most: 3,
    usage: '<message>',
    summary: "Adds a warning with this text to the server's log.",
    run({ reply, server }, args) {
      server.logger.warning(`DEBUG LOG: ${latin1(args.view(2))}`)
      reply.ok()
    },
  },
  {
    name: 'SLEEP',
    least: 3,
    most: 3,
    usage: '<seconds>',
    summary: 'Stalls the whole server. The seconds may have a fraction.',
    /** Like C's strtod, takes an invalid number as zero. */
    run({ reply, server }, args) {
      server.parts.world.sleep(Math.max(0, Number.parseFloat(args.text(2)) || 0) * 1000)
      reply.ok()
    },
  },
]
