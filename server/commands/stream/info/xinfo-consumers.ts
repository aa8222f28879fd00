/** XINFO CONSUMERS. */
import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { Slice } from '../../../values/slice.ts'
import { inError } from '../consumer.ts'
import { openStream } from './open-stream.ts'

const name = new Slice()

export const xinfoConsumers = command<ServerContext>({
  name: 'CONSUMERS',
  group: 'stream',
  since: '5.0.0',
  arity: 4,
  summary: 'Describes each consumer of a group: how much it has pending, and its idle times.',
  complexity: 'O(N) for N consumers.',
  syntax: 'key groupname',
  flags: ['readonly'],
  tips: ['nondeterministic_output'],
  history: [
    ['7.2.0', '`idle` counts from the last attempt to read, the new `inactive` from the last success.'],
  ],
  keys: [{ flags: ['RO', 'access'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } }],
  run(ctx, args) {
    const { reply, now } = ctx
    const streams = openStream(ctx, args)
    if (streams === null) return
    if (!streams.findGroup(args.buf, args.off[3]!, args.len[3]!)) {
      const [group, key] = [inError(args, 3), inError(args, 2)]
      return reply.error(`NOGROUP No such consumer group '${group}' for key name '${key}'`)
    }
    const { consumers, own } = streams
    reply.array(consumers.size)
    for (let ref = consumers.first(); ref !== 0; ref = consumers.next()) {
      const active = streams.active(ref)
      streams.consumerName(name, ref)
      streams.openOwn(ref)
      reply.map(4)
      reply.bulkText('name')
      reply.bulk(name.bytes, name.off, name.len)
      reply.bulkText('pending')
      reply.integer(own.size)
      reply.bulkText('idle')
      reply.integer(Math.max(0, now - streams.seen(ref)))
      reply.bulkText('inactive')
      reply.integer(active === -1 ? -1 : Math.max(0, now - active))
    }
  },
})
