/** DEBUG REPLICATE: sends a command to the replicas without running it here. */
import { controlKind } from '../../../log/control-records.ts'
import type { DebugSubcommand } from './subcommand.ts'

export const debugReplicate: DebugSubcommand = {
  name: 'REPLICATE',
  least: 3,
  most: Number.POSITIVE_INFINITY,
  usage: '<command> [<arg> ...]',
  summary: 'Sends a command to the replicas without running it here, so their data may differ.',
  run({ host, reply }, args) {
    const request = args.from(2)
    if (['metadata', 'proxy', 'reply'].includes(controlKind(request) ?? ''))
      return reply.error('ERR Only the server itself can replicate its metadata')
    host.replicate(request)
    reply.ok()
  },
}
