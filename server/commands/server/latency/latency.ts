/** LATENCY: reports when the server was slow, and why. */
import { command } from '../../../../shared/command/command.ts'
import { helpCommand } from '../../../../shared/command/help.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { latencyClients } from './latency-clients.ts'
import { latencyDoctor } from './latency-doctor.ts'
import { latencyGraph } from './latency-graph.ts'
import { latencyHistogram } from './latency-histogram.ts'
import { latencyHistory } from './latency-history.ts'
import { latencyLatest } from './latency-latest.ts'
import { latencyReset } from './latency-reset.ts'

export const latency = command<ServerContext>({
  name: 'LATENCY',
  group: 'server',
  since: '2.8.13',
  arity: -2,
  summary: 'Shows when the server was slow, and at what.',
  complexity: 'That of the subcommand.',
  flags: [],
  route: 'node',
  subcommands: [
    helpCommand({ group: 'server', since: '2.8.13' }),
    latencyLatest,
    latencyGraph,
    latencyHistory,
    latencyHistogram,
    latencyReset,
    latencyDoctor,
    latencyClients,
  ],
})
