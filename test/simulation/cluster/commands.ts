/* The commands that the nodes of a random run know: with fewer, a process starts sooner. */
import { allCommands } from '../../../server/commands/all.ts'
import type { DocumentPlan } from '../documents/workload.ts'

const OF_TYPES = ['list', 'hash', 'set', 'sorted-set', 'stream', 'bitmap', 'hyperloglog', 'geo']

/** `type`: that of the clients' keys. */
export function commandsWith(type: string, { documents, faults }: DocumentPlan): typeof allCommands {
  if (documents !== undefined) return allCommands
  const unused = faults.some(({ kind }) => kind === 'scripts') ? OF_TYPES : [...OF_TYPES, 'scripting']
  return allCommands.filter(({ group }) => group === type || !unused.includes(group))
}
