/**
 * DEBUG subcommands for structures that do not exist here. Redis's tests use them, so they check their
 * arguments and reply as Redis does, and log that they change nothing.
 */
import { parseMemorySize } from '../../../../shared/bytes/memory-size.ts'
import { subcommandSyntax } from '../../../../shared/command/help.ts'
import { errors } from '../../../../shared/resp/errors.ts'
import type { DebugSubcommand } from './subcommand.ts'

const ELEMENT_MAX = 4 * 1024 * 1024 * 1024

export const withoutEffect: DebugSubcommand[] = [
  {
    name: 'QUICKLIST-PACKED-THRESHOLD',
    least: 3,
    most: 3,
    usage: '<size>',
    summary: 'Has no effect: the nodes of lists have one form.',
    run({ reply, server }, args) {
      if (!(parseMemorySize(args.text(2)) < ELEMENT_MAX)) {
        return reply.error('ERR argument must be a memory value bigger than 1 and smaller than 4gb')
      }
      server.logger.notice('DEBUG QUICKLIST-PACKED-THRESHOLD has no effect: the nodes of lists have one form')
      reply.ok()
    },
  },
  {
    name: 'REPLYBUFFER',
    least: 4,
    most: 4,
    usage: '(PEAK-RESET-TIME (NEVER|RESET|<milliseconds>)|RESIZING <0|1>)',
    summary: 'Has no effect: all connections share one reply buffer.',
    run({ reply, server }, args) {
      if (args.is(2, 'PEAK-RESET-TIME')) {
        const named = args.is(3, 'NEVER') || args.is(3, 'RESET')
        if (!named && args.int64(3) === null) return reply.error(errors.notInteger)
      } else if (!args.is(2, 'RESIZING')) return reply.error(subcommandSyntax(args, 'DEBUG'))
      server.logger.notice('DEBUG REPLYBUFFER has no effect: all connections share one reply buffer')
      reply.ok()
    },
  },
]
