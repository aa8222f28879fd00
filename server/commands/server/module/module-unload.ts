import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'

export const moduleUnload = command<ServerContext>({
  name: 'UNLOAD',
  group: 'server',
  since: '4.0.0',
  arity: 3,
  summary: 'Always fails: no module is ever loaded.',
  complexity: 'O(1)',
  syntax: 'name',
  flags: ['admin', 'noscript', 'no_async_loading', 'protected'],
  run({ reply }) {
    reply.error('ERR Error unloading module: no such module with that name')
  },
})
