import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'

export const moduleList = command<ServerContext>({
  name: 'LIST',
  group: 'server',
  since: '4.0.0',
  arity: 2,
  summary: 'Answers with an empty list, since no module can be loaded.',
  complexity: 'O(1)',
  flags: ['admin', 'noscript'],
  tips: ['nondeterministic_output_order'],
  run({ reply }) {
    reply.array(0)
  },
})
