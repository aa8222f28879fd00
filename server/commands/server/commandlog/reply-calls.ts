/** The reply of SLOWLOG GET and COMMANDLOG GET. */
import type { ReplyWriter } from '../../../../shared/resp/reply-writer.ts'
import type { CostlyCall, LoggedCall } from '../../../observability/call-log.ts'

/** Replies with the newest `count` calls of a log, -1 for all. */
export function replyCalls(
  reply: ReplyWriter,
  entries: readonly (LoggedCall & Partial<CostlyCall>)[],
  count: number,
): void {
  const shown = count === -1 ? entries : entries.slice(0, count)
  reply.array(shown.length)
  for (const { id, at, value, args, addr, name, ownUsec } of shown) {
    reply.array(ownUsec === undefined ? 6 : 7)
    reply.integer(id)
    reply.integer(at)
    reply.integer(value)
    reply.array(args.length)
    for (const word of args) reply.bulkText(word)
    reply.bulkText(addr)
    reply.bulkText(name)
    if (ownUsec !== undefined) reply.integer(ownUsec)
  }
}
