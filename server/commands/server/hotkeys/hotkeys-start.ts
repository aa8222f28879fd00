import { command } from '../../../../shared/command/command.ts'
import type { NodeContext } from '../../../subsystems.ts'

export const hotkeysStart = command<NodeContext>({
  name: 'START',
  group: 'server',
  since: '8.6.0',
  arity: -2,
  summary: 'Begins to measure what each key costs.',
  complexity: 'O(1)',
  syntax:
    'metrics=METRICS (count:integer [CPU] [NET]) [COUNT k:integer] [DURATION seconds:integer] ' +
    '[SAMPLE ratio:integer] [slots=SLOTS (count:integer slot:integer...)]',
  details: [
    'METRICS: how many follow, then CPU for processor time and NET for bytes of traffic.',
    'COUNT: how many keys GET reports, up to 64; 10 by default.',
    'DURATION: ends by itself after so many seconds.',
    'SAMPLE: looks at only one request in so many.',
    "BY CALLS: also counts the calls of each key, and leaves out the primary's stream.",
    'SLOTS is refused: all slots are measured.',
  ],
  flags: ['admin', 'noscript'],
  run: (ctx, args) => ctx.node.lazyCode.rare().runHotkeysStart(ctx, args),
})
