/*
 * `holdfast server`, `sentinel` and `proxy`. Their arguments follow Redis's rules, so no library parses them.
 */
import { become, type Program } from './become.ts'

/**
 * The help goes to stdout with exit code 0, like that of the other subcommands.
 * @param program as for become()
 */
export async function runNode(kind: Program, args: readonly string[], program?: string): Promise<void> {
  if (kind === 'proxy' || (args[0] !== '--help' && args[0] !== '-h')) return become(kind, args, program)
  const { sentinelUsage, usage } = await import('../shared/config/command-line.ts')
  const text = (kind === 'server' ? usage : sentinelUsage)(`holdfast ${kind}`)
  // As in `-h localhost`, which was meant to start something.
  const isMistake = args[0] === '-h' && args.length > 1
  process[isMistake ? 'stderr' : 'stdout'].write(text)
  if (isMistake) process.exitCode = 1
}
