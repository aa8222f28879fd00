/** DEBUG REPLICATE: sends a command to the replicas without running it here. */
import type { DebugSubcommand } from './subcommand.ts'

export const debugReplicate: DebugSubcommand = {
  name: 'REPLICATE',
  least: 3,
  most: Number.POSITIVE_INFINITY,
  usage: '<command> [<arg> ...]',
  summary: 'Sends a command to the replicas without running it here, so their data may differ.',
  run({ host, reply }, args) {
    host.replicate(args.from(2))
    reply.ok()
  },
}
