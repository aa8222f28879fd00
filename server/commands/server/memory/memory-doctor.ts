/** MEMORY DOCTOR: reports problems with memory use, in words. */
import { formatMemorySize } from '../../../../shared/bytes/memory-size.ts'
import { command } from '../../../../shared/command/command.ts'
import { measureMemory } from '../../../info/memory-use.ts'
import type { NodeContext } from '../../../subsystems.ts'

export const memoryDoctor = command<NodeContext>({
  name: 'DOCTOR',
  group: 'server',
  since: '4.0.0',
  arity: 2,
  summary: 'Says in words whether memory is fragmented or far below its peak.',
  complexity: 'O(N) for N connections and databases.',
  flags: [],
  tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
  run({ reply, server, node }) {
    const { active, peak, used } = measureMemory(server, node.persistence)
    const lines = [`${formatMemorySize(used)} of memory is in use.`]
    if (used < SMALL) lines.push('That is too little to judge.')
    else {
      if (peak / used > 1.5)
        lines.push(`The peak was far higher, at ${formatMemorySize(peak)}. ${AFTER_PEAK}`)
      if (active / used > 1.4 && active - used > 10 * SMALL) {
        lines.push(`It is spread over ${formatMemorySize(active)} of partly empty pages. ${FRAGMENTED}`)
      }
      if (lines.length === 1) lines.push('Neither its peak nor fragmentation gives cause for concern.')
    }
    reply.verbatim('txt', `${lines.join('\n')}\n`)
  },
})

const SMALL = 5 * 1024 * 1024
const AFTER_PEAK = 'Free pages go back to the system, so the resident size follows within seconds.'
const FRAGMENTED = 'MEMORY PURGE compacts them now; activedefrag yes does so in the background.'
