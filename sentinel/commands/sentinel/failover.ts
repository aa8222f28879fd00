/**
 * SENTINEL FAILOVER: starts a failover without the agreement of other sentinels;
 * core/failover/planned-failover.ts explains COORDINATED. TO is our own: a coordinated failover to that
 * replica and no other.
 */
import { command } from '../../../shared/command/command.ts'
import { wrongArity } from '../../../shared/resp/errors.ts'
import type { SentinelContext } from '../../engine/context.ts'

export const sentinelFailover = command<SentinelContext>({
  name: 'FAILOVER',
  group: 'sentinel',
  since: '2.8.4',
  arity: -3,
  summary: 'Replaces a primary with one of its replicas, even though it is not down.',
  syntax: 'master-name [COORDINATED]@9.0.0 [target=TO (host port:integer)]',
  details: [
    'No other sentinel has to agree. If it can, the primary hands over without losing a write.',
    'COORDINATED insists on such a handover. TO also names the replica.',
  ],
  flags: ['admin', 'only_sentinel'],
  run(ctx, args) {
    if (args.argc > 4 && (args.argc !== 6 || !args.is(3, 'TO'))) {
      ctx.reply.error(wrongArity('sentinel|failover'))
      return
    }
    ctx.ask('failover', args, 2)
  },
})
