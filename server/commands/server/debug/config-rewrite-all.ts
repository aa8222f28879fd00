/** DEBUG CONFIG-REWRITE-FORCE-ALL: CONFIG REWRITE with every directive, including those at their defaults. */
import type { DebugSubcommand } from './subcommand.ts'

export const debugConfigRewriteAll: DebugSubcommand = {
  name: 'CONFIG-REWRITE-FORCE-ALL',
  least: 2,
  most: 2,
  summary: 'A CONFIG REWRITE that also spells out every directive left at its default.',
  run({ reply, server, node }) {
    // Without a configuration file Redis replies with the system's error text.
    const none = server.parts.world.process().configFile === '' ? 'Bad address' : null
    const failure = none ?? node.configFile.rewriteNow(true)
    if (failure === null) reply.ok()
    else reply.error(`ERR CONFIG-REWRITE-FORCE-ALL failed: ${failure}`)
  },
}
