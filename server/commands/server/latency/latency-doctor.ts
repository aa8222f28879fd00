/** LATENCY DOCTOR: a report on the samples, in words. */
import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'
import type { LatencySeries } from '../../../observability/latency.ts'

export const latencyDoctor = command<ServerContext>({
  name: 'DOCTOR',
  group: 'server',
  since: '2.8.13',
  arity: 2,
  summary: 'Sums up the recorded delays in words.',
  complexity: 'O(1)',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  tips: ['nondeterministic_output', 'request_policy:all_nodes', 'response_policy:special'],
  run({ reply, server }) {
    const { events, threshold } = server.latency
    const lines = [...events].map(([name, series]) => `${name}: ${report(series)}`)
    if (threshold === 0) lines.push(OFF)
    else if (events.size === 0) lines.push(`Nothing on record took ${threshold} ms or longer.`)
    reply.verbatim('txt', `${lines.join('\n')}\n`)
  },
})

const OFF = 'Delays are not being recorded. To begin: CONFIG SET latency-monitor-threshold <milliseconds>'

function report({ samples, max }: LatencySeries): string {
  const average = samples.reduce((sum, { ms }) => sum + ms, 0) / samples.length
  const deviation = samples.reduce((sum, { ms }) => sum + Math.abs(ms - average), 0) / samples.length
  const seconds = samples.at(-1)!.at - samples[0]!.at + 1
  const usual = `${Math.round(average)} ms`
  const delays =
    samples.length === 1
      ? `one delay of ${usual}`
      : `${samples.length} delays within ${seconds} s, of ${usual} give or take ${Math.round(deviation)}`
  return `${delays}; the worst since the last reset took ${Math.round(max)} ms.`
}
