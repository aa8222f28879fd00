/** Parses the name of one of COMMANDLOG's three logs. */
import type { Args } from '../../../../shared/resp/args.ts'
import type { ServerContext } from '../../../engine/context.ts'
import type { CallLog } from '../../../observability/call-log.ts'

export const LOG_TYPES = 'type=("slow"|"large-request"|"large-reply")'

/** The log that argument i names; null after an error reply. */
export function callLogArgument({ server, reply }: ServerContext, args: Args, i: number): CallLog | null {
  const { slow, largeRequest, largeReply } = server.callLogs
  if (args.is(i, 'SLOW')) return slow
  if (args.is(i, 'LARGE-REQUEST')) return largeRequest
  if (args.is(i, 'LARGE-REPLY')) return largeReply
  reply.error('ERR type should be one of the following: slow, large-request, large-reply')
  return null
}
