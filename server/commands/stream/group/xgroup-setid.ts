/** XGROUP SETID. */
import { command } from '../../../../shared/command/command.ts'
import { subcommandSyntax } from '../../../../shared/command/help.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { StreamId } from '../../../values/stream/stream-id.ts'
import { readId } from '../read-id.ts'
import { openGroup } from './read-group.ts'
import { readOptions } from './read-options.ts'

const id = new StreamId()

export const xgroupSetId = command<ServerContext>({
  name: 'SETID',
  group: 'stream',
  since: '5.0.0',
  arity: -5,
  summary: "Moves the place from which a group reads on; `$` is the stream's end.",
  complexity: 'O(log(N)) for N groups.',
  syntax: 'key groupname id=(id|new-id="$") [ENTRIESREAD entries-read:integer]',
  flags: ['write'],
  history: [['7.0.0', 'New option: `ENTRIESREAD`.']],
  keys: [{ flags: ['RW', 'update'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } }],
  run(ctx, args) {
    const options = readOptions(ctx, args, false)
    if (options === null) return
    const streams = openGroup(ctx, args)
    if (streams === null) return
    if (args.argc !== 5 && args.argc !== 7) return ctx.reply.error(subcommandSyntax(args, 'XGROUP'))
    if (args.is(4, '$')) streams.readLast(id)
    else if (!readId(ctx, args, 4, id, 'lowest')) return
    streams.changing()
    streams.setDelivered(id)
    streams.setRead(options.read)
    ctx.reply.ok()
    ctx.dirty++
    ctx.event(args, 2, 't', 'xgroup-setid')
  },
})
