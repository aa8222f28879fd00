/**
 * Commands that only Redis 8.8, Valkey 9.1 or the modules shipped with them may have. Rules
 * may name them, so that their users' files load and are written back whole; such a rule allows nothing. Any
 * other unknown name is refused, since a mistyped `-flushall` must not pass.
 */

export const ABSENT_COMMANDS: ReadonlySet<string> = new Set(['clusterscan', 'trimslots', 'cluster|migration'])

const MODULE_COMMAND = /^(bf|cf|cms|_?ft|json|search|tdigest|timeseries|topk|ts)\.[a-z_|]+$/

/** `name` is in lower case. */
export function isAbsent(name: string): boolean {
  return ABSENT_COMMANDS.has(name) || MODULE_COMMAND.test(name)
}
