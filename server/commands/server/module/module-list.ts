import { command } from '../../../../shared/command/command.ts'
import { BUILT_IN_MODULES } from '../../../../shared/config/built-in-modules.ts'
import type { ServerContext } from '../../../engine/context.ts'

export const moduleList = command<ServerContext>({
  name: 'LIST',
  group: 'server',
  since: '4.0.0',
  arity: 2,
  summary: 'Names the modules of Redis whose commands are built in.',
  complexity: 'O(1)',
  flags: ['admin', 'noscript'],
  route: 'any',
  tips: ['nondeterministic_output_order'],
  run({ reply }) {
    reply.array(BUILT_IN_MODULES.length)
    for (const { name, version } of BUILT_IN_MODULES) {
      reply.map(4)
      for (const word of ['name', name, 'ver']) reply.bulkText(word)
      reply.integer(version)
      for (const word of ['path', '', 'args']) reply.bulkText(word)
      reply.array(0)
    }
  },
})
