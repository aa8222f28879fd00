import { viewedBuffer } from '../../../shared/bytes/view.ts'
import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { GEOHASH_BYTES, writeGeohash } from '../../values/geo/position.ts'
import { replyEachMember } from './each-member.ts'

const text = viewedBuffer(GEOHASH_BYTES)

export const geohash = command<ServerContext>({
  name: 'GEOHASH',
  group: 'geo',
  since: '3.2.0',
  arity: -2,
  summary: "Gives each member's position as a geohash of 11 characters.",
  complexity: 'O(N) for N members given.',
  syntax: 'key member...',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const { reply } = ctx
    replyEachMember(
      ctx,
      args,
      position => {
        writeGeohash(text, position)
        reply.bulkBytes(text)
      },
      () => reply.null(),
    )
  },
})
