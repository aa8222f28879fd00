import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { TrimOptions } from './trim-options.ts'
import { writeStream } from './write-stream.ts'

const options = new TrimOptions()

export const xtrim = command<ServerContext>({
  name: 'XTRIM',
  group: 'stream',
  since: '5.0.0',
  arity: -4,
  summary: "Drops a stream's oldest entries, down to a length or up to an ID.",
  complexity: 'O(N) for N entries dropped; DELREF and ACKED visit every group for each.',
  syntax:
    'key trim=(strategy=(MAXLEN|MINID@6.2.0) operator=[equal="="|approximately="~"] threshold ' +
    '[LIMIT count:integer@6.2.0]) condition=[KEEPREF|DELREF|ACKED]@8.2.0',
  flags: ['write'],
  tips: ['nondeterministic_output'],
  history: [['6.2.0', 'New options: `MINID`, `LIMIT`.']],
  keys: oneKey('RW', 'delete'),
  run(ctx, args) {
    const { reply } = ctx
    if (!options.parse(ctx, args, false)) return
    const ref = writeStream(ctx, args, 1)
    if (ref === -1) return
    if (ref === 0) return reply.integer(0)
    const { streams } = ctx.values
    ctx.db.changing()
    streams.open(ctx.db)
    options.demandHeap(ctx, streams)
    const gone = options.apply(streams)
    reply.integer(gone)
    if (gone === 0) return
    ctx.changed(args, 1, 't', 'xtrim')
    ctx.dirty += gone - 1
    if (options.removal !== null) return options.removal.log(ctx, args)
    const log = options.isExact ? null : ctx.logAs()
    if (log !== null) options.logExactly(log, args, streams)
  },
})
