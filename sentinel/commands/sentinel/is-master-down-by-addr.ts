/** SENTINEL IS-MASTER-DOWN-BY-ADDR: sent by other sentinels to learn our opinion and to ask for our vote. */
import { command } from '../../../shared/command/command.ts'
import type { SentinelContext } from '../../engine/context.ts'

export const sentinelIsMasterDownByAddr = command<SentinelContext>({
  name: 'IS-MASTER-DOWN-BY-ADDR',
  group: 'sentinel',
  since: '2.8.4',
  arity: 6,
  summary: 'Sent by another sentinel: asks whether a primary seems down, and for a vote.',
  complexity: 'O(N) for N primaries.',
  syntax: 'ip port:integer current-epoch:integer runid',
  flags: ['admin', 'only_sentinel'],
  run(ctx, args) {
    ctx.ask('is-master-down-by-addr', args, 2)
  },
})
