/** What an import asks of its source, which may be somebody's production, or billed by the command. */
import { count, size } from '../../core/output/output.ts'
import { READ_PER_WRITTEN } from './backlog.ts'
import type { Route } from './route.ts'
import { SLOW } from './sweeper.ts'

/** To read a small key of this type once: its size, its expiry time and its value. */
export function commandsFor({ source, dumps, usesMget }: Route, type: string): number {
  const forValue = type === 'string' && usesMget ? 0 : dumps ? 1 : type === 'stream' ? 5 : 3
  return (source.can.measure ? 1 : 2) + 1 + forValue
}

/** @param commands to read all `keys` once */
export function costLines(route: Route, replicates: boolean, keys: number, commands: number): string[] {
  const { source, sourceInfos } = route
  const bytes = sourceInfos.reduce((sum, info) => sum + info.memory.dataset, 0)
  const comparison = commands + (source.isCluster ? keys : 0)
  const snapshot = 'a snapshot of each primary, for which Redis and Valkey fork'
  return [
    `The cost at the source (this dry run has taken ${count(source.traffic.commands, 'command')}):`,
    `  The copy takes ${replicates ? snapshot : `about ${count(commands, 'command')}`}.`,
    `  A comparison takes about ${count(comparison, 'command')}; there are one to three.`,
    `  Each of these reads all the data${bytes > 0 ? `, which takes ${size(bytes)} of memory there` : ''}.`,
    `  --follow takes about ${commandsFor(route, 'hash') + 2} commands for each change, and reads about ` +
      `${READ_PER_WRITTEN} times what is written at most.`,
    `  Without writes it takes up to ${(replicates ? 0 : SLOW.commandsPerSecond) + 2 * sourceInfos.length} ` +
      'commands a second.',
  ]
}

export function memoryWarnings({ source, sourceInfos, portions }: Route): string[] {
  const policy = sourceInfos[0]!.memory.policy ?? ''
  const effect = policy === 'noeviction' ? 'which writers may lack' : 'for which it evicts keys'
  const lines: string[] = []
  if (portions.isFull)
    lines.push(
      'The source is near its maxmemory, so it is read in small portions. The import still takes about ' +
        `250 KiB and 0.1% of that memory, ${effect}.`,
    )
  if (!source.can.spareAccessTimes && /lru|lfu/.test(policy))
    lines.push(`The source refuses CLIENT NO-TOUCH, so ${policy} takes each key that is read for used.`)
  return lines
}
