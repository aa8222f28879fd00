/** XGROUP CREATE. */

import { command } from '../../../../shared/command/command.ts'
import { subcommandSyntax } from '../../../../shared/command/help.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { StreamId } from '../../../values/stream/stream-id.ts'
import { type } from '../../../values/type-numbers.ts'
import { readStrictId } from '../read-id.ts'
import { writeStream } from '../write-stream.ts'
import { KEY_REQUIRED } from './read-group.ts'
import { readOptions } from './read-options.ts'

const id = new StreamId()
const ARGUMENTS_MAX = 8

export const xgroupCreate = command<ServerContext>({
  name: 'CREATE',
  group: 'stream',
  since: '5.0.0',
  arity: -5,
  summary: "Adds a group that reads on from an ID; `$` is the stream's end.",
  complexity: 'O(log(N)) for N groups.',
  syntax: 'key groupname id=(id|new-id="$") [MKSTREAM] [ENTRIESREAD entries-read:integer]',
  details: [
    'MKSTREAM: a missing key becomes an empty stream.',
    'ENTRIESREAD: how many entries count as read already, from which the lag is computed.',
  ],
  flags: ['write', 'denyoom'],
  history: [['7.0.0', 'New option: `ENTRIESREAD`.']],
  keys: [{ flags: ['RW', 'insert'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } }],
  run(ctx, args) {
    const { reply, db } = ctx
    const options = readOptions(ctx, args, true)
    if (options === null) return
    const ref = writeStream(ctx, args, 2)
    if (ref === -1) return
    if (ref === 0 && !options.makeStream) return reply.error(KEY_REQUIRED)
    if (args.argc > ARGUMENTS_MAX) return reply.error(subcommandSyntax(args, 'XGROUP'))
    const { streams } = ctx.values
    if (ref !== 0) streams.open(db)
    if (args.is(4, '$')) {
      id.setNumbers(0, 0)
      if (ref !== 0) streams.readLast(id)
    } else if (!readStrictId(ctx, args, 4, id)) return
    if (ref === 0) {
      db.create(type.stream, 4, -1)
      streams.create(db)
      ctx.changedSilently(args, 2)
    }
    if (!streams.createGroup(args.buf, args.off[3]!, args.len[3]!, id, options.read)) {
      return reply.error('BUSYGROUP Consumer Group name already exists')
    }
    reply.ok()
    if (ref !== 0) ctx.dirty++
    ctx.event(args, 2, 't', 'xgroup-create')
  },
})
