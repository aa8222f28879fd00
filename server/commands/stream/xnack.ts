import { command, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const xnack = command<NodeContext>({
  name: 'XNACK',
  group: 'stream',
  since: '8.8.0',
  arity: -7,
  summary: 'Releases pending entries unacknowledged, so that any consumer can claim them at once.',
  complexity: 'O(M*log(N)) for M IDs and N pending entries.',
  syntax:
    'key group mode=(SILENT|FAIL|FATAL) ids=IDS (numids:integer id...) [RETRYCOUNT count:integer] [FORCE]',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'update'),
  run: (ctx, args) => ctx.node.lazyCode.xnack().runXnack(ctx, args),
})
