/** The reply of SLOWLOG GET and COMMANDLOG GET. */
import type { ReplyWriter } from '../../../../shared/resp/reply-writer.ts'
import type { CallLog } from '../../../observability/call-log.ts'

/** Replies with the newest `count` calls of a log, -1 for all. */
export function replyCalls(reply: ReplyWriter, { entries }: CallLog, count: number): void {
  const shown = count === -1 ? entries : entries.slice(0, count)
  reply.array(shown.length)
  for (const { id, at, value, args, addr, name } of shown) {
    reply.array(6)
    reply.integer(id)
    reply.integer(at)
    reply.integer(value)
    reply.array(args.length)
    for (const word of args) reply.bulkText(word)
    reply.bulkText(addr)
    reply.bulkText(name)
  }
}
