/** SENTINEL GET-MASTER-ADDR-BY-NAME: the address to which clients should write. */
import { command } from '../../../shared/command/command.ts'
import { masterAddress } from '../../core/admin/queries.ts'
import type { SentinelContext } from '../../engine/context.ts'

export const sentinelGetMasterAddrByName = command<SentinelContext>({
  name: 'GET-MASTER-ADDR-BY-NAME',
  group: 'sentinel',
  since: '2.8.4',
  arity: 3,
  summary: 'Tells the host and port to which clients should send their writes.',
  complexity: 'O(1)',
  syntax: 'master-name',
  flags: ['admin', 'only_sentinel'],
  run(ctx, args) {
    ctx.answer(masterAddress(ctx.sentinel.state, args.text(2)))
  },
})
