import { command } from '../../../../shared/command/command.ts'
import type { NodeContext } from '../../../subsystems.ts'

export const xinfoStream = command<NodeContext>({
  name: 'STREAM',
  group: 'stream',
  since: '5.0.0',
  arity: -3,
  summary: 'Describes a stream: length, IDs, first and last entry.',
  complexity: "O(N) for up to 10,000 of the stream's nodes; FULL adds whatever it lists.",
  syntax: 'key [full=FULL ([COUNT count:integer])]',
  details: ['FULL adds the groups and consumers, and COUNT entries and pending entries (10; 0 for all).'],
  flags: ['readonly'],
  history: [
    ['6.0.0', 'New option: `FULL`.'],
    [
      '7.0.0',
      'The stream has `entries-added`, `recorded-first-entry-id` and `max-deleted-entry-id`. ' +
        'Groups have `entries-read` and `lag`.',
    ],
    ['7.2.0', '`seen-time` is the last attempt to read, the new `active-time` the last success.'],
  ],
  keys: [{ flags: ['RO', 'access'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } }],
  run: (ctx, args) => ctx.node.lazyCode.streamInfo().replyStream(ctx, args),
})
