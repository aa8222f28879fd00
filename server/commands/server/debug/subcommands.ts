/**
 * The subcommands of DEBUG. Those for structures that do not exist here (jemalloc's settings) are unknown. A
 * new subcommand is one more file and a line in the list below.
 */

import { replyHelp, subcommandSyntax } from '../../../../shared/command/help.ts'
import type { Args } from '../../../../shared/resp/args.ts'
import type { NodeContext } from '../../../subsystems.ts'
import { debugAofFlushSleep } from './aof-flush-sleep.ts'
import { debugClientEviction } from './client-eviction.ts'
import { debugConfigRewriteAll } from './config-rewrite-all.ts'
import { crashes } from './crash.ts'
import { debugDigest, debugDigestValue } from './digest.ts'
import { debugStringmatchTest } from './glob-test.ts'
import { hashTableStats } from './hash-tables.ts'
import { debugLeak } from './leak.ts'
import { debugLoadAof } from './load-aof.ts'
import { debugObject } from './object.ts'
import { packedViews } from './packed.ts'
import { debugPopulate } from './populate.ts'
import { debugProtocol } from './protocol.ts'
import { debugReload } from './reload.ts'
import { debugReplicate } from './replicate.ts'
import { restarts } from './restart.ts'
import { debugSdslen } from './sdslen.ts'
import { smallSubcommands } from './small.ts'
import { debugStructsize } from './structsize.ts'
import type { DebugSubcommand } from './subcommand.ts'
import { switches } from './switches.ts'
import { withoutEffect } from './without-effect.ts'

const SUBCOMMANDS: readonly DebugSubcommand[] = [
  ...crashes,
  ...hashTableStats,
  ...packedViews,
  ...restarts,
  ...smallSubcommands,
  ...switches,
  ...withoutEffect,
  debugAofFlushSleep,
  debugClientEviction,
  debugConfigRewriteAll,
  debugDigest,
  debugDigestValue,
  debugLeak,
  debugLoadAof,
  debugObject,
  debugPopulate,
  debugProtocol,
  debugReload,
  debugReplicate,
  debugSdslen,
  debugStringmatchTest,
  debugStructsize,
]

const BY_NAME = new Map(SUBCOMMANDS.map(subcommand => [subcommand.name, subcommand]))

export function runDebug(ctx: NodeContext, args: Args): void {
  if (args.argc === 2 && args.is(1, 'HELP')) return replyHelp(ctx.reply, 'DEBUG', SUBCOMMANDS)
  const subcommand = BY_NAME.get(args.keyword(1))
  if (subcommand === undefined || args.argc < subcommand.least || args.argc > subcommand.most) {
    ctx.reply.error(subcommandSyntax(args, 'DEBUG'))
  } else subcommand.run(ctx, args)
}
