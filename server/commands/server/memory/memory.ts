/** MEMORY: reports what memory is used for. */
import { command } from '../../../../shared/command/command.ts'
import { helpCommand } from '../../../../shared/command/help.ts'
import type { NodeContext } from '../../../subsystems.ts'
import { memoryDoctor } from './memory-doctor.ts'
import { memoryMallocStats } from './memory-malloc-stats.ts'
import { memoryPurge } from './memory-purge.ts'
import { memoryScan } from './memory-scan.ts'
import { memoryStats } from './memory-stats.ts'
import { memoryUsage } from './memory-usage.ts'

export const memory = command<NodeContext>({
  name: 'MEMORY',
  group: 'server',
  since: '4.0.0',
  arity: -2,
  summary: 'Shows what memory is used for, and gives back what is free.',
  complexity: 'That of the subcommand.',
  flags: [],
  route: 'node',
  subcommands: [
    memoryMallocStats,
    memoryDoctor,
    helpCommand({ group: 'server', since: '4.0.0' }),
    memoryPurge,
    memoryUsage,
    memoryStats,
    memoryScan,
  ],
})
