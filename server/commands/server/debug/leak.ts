/** DEBUG LEAK: allocates memory that is never freed, to show what a leak looks like from outside. */
import type { DebugSubcommand } from './subcommand.ts'

const leaked: Uint8Array[] = []

export const debugLeak: DebugSubcommand = {
  name: 'LEAK',
  least: 3,
  most: 3,
  usage: '<string>',
  summary: 'Keeps a copy of the string that is never freed.',
  run({ reply }, args) {
    leaked.push(args.bytes(2))
    reply.ok()
  },
}
