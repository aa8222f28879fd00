/**
 * Commands that only Redis, Valkey or the modules shipped with them may have. Rules
 * may name them, so that their users' files load and are written back whole; such a rule allows nothing. Any
 * other unknown name is refused, since a mistyped `-flushall` must not pass.
 */

export const ABSENT_COMMANDS: ReadonlySet<string> = new Set(['clusterscan', 'trimslots', 'cluster|migration'])

/** Those of Redis 8.12 and Valkey 9.2. */
const LATER_COMMANDS = [
  /^(backup(\|(abort|cleanup|help|list|seal|start|status))?|bitrangeintarray|acl\|digest|config\|info)$/,
  /^ph(del|get|getall|mget|mset|pathcount|pathdel|pathexists|pathscan|prefixes|scan|set)$/,
]

/** The category of Valkey's path hashes. */
export const ABSENT_CATEGORY = '@pathhash'

const MODULE_COMMAND = /^(bf|cf|cms|_?ft|json|search|tdigest|timeseries|topk|ts)\.[a-z_|]+$/

/** `name` is in lower case. */
export function isAbsent(name: string): boolean {
  return ABSENT_COMMANDS.has(name) || [...LATER_COMMANDS, MODULE_COMMAND].some(form => form.test(name))
}
