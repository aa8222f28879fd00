/** CONFIG GET: names and values that match any of the patterns. */
import { command } from '../../../../shared/command/command.ts'

import type { ServerContext } from '../../../engine/context.ts'

export const configGet = command<ServerContext>({
  name: 'GET',
  group: 'server',
  since: '2.0.0',
  arity: -3,
  summary: 'Lists the directives whose names fit any of the glob patterns, with their values.',
  complexity: 'O(P*N) for P patterns and N directives.',
  syntax: 'parameter=(parameter)...',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  route: 'any',
  history: [['7.0.0', 'Takes several patterns.']],
  run({ reply, server }, args) {
    const patterns: string[] = []
    for (let i = 2; i < args.argc; i++) patterns.push(args.text(i))
    const found = server.store.get(patterns)
    reply.map(found.length)
    for (const [name, value] of found) {
      reply.bulkText(name)
      reply.bulkText(value)
    }
  },
})
