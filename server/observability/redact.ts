/** The arguments of a request as text for SLOWLOG and MONITOR: secrets are replaced as in Redis. */
import { lowerCase } from '../../shared/bytes/ascii.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import type { Args } from '../../shared/resp/args.ts'
import { directives } from '../config/table.ts'

const REDACTED = '(redacted)'
const SENSITIVE_DIRECTIVES: ReadonlySet<string> = new Set(
  directives.filter(({ sensitive }) => sensitive).flatMap(({ name, aliases }) => [name, ...aliases]),
)
const DIRECTIVE_MAX = 64
/** Position of MIGRATE's first option. */
const MIGRATE_OPTIONS = 6

/** Argument i, or its first `most` bytes, as latin1 text, redacted if it is secret. */
export function visibleArg(entry: CommandEntry, args: Args, i: number, most?: number): string {
  return isSecret(entry, args, i) ? REDACTED : args.text(i, most)
}

function isSecret(entry: CommandEntry, args: Args, i: number): boolean {
  if (entry.name === 'auth') return i >= 1
  if (/^acl\|((set|del|get)user|setrole)$/.test(entry.name)) return i >= 2
  if (entry.name === 'config|set') {
    return i >= 3 && i % 2 === 1 && SENSITIVE_DIRECTIVES.has(lowerCase(args.text(i - 1, DIRECTIVE_MAX)))
  }
  if (entry.name === 'replconf') return i === 2 && lowerCase(args.text(1, 'shared-'.length)) === 'shared-'
  if (entry.name === 'migrate') {
    return i > MIGRATE_OPTIONS && (args.is(i - 1, 'AUTH') || [i - 2, i - 1].some(at => args.is(at, 'AUTH2')))
  }
  if (entry.name !== 'hello') return false
  return [i - 2, i - 1].some(at => at >= 2 && at + 2 < args.argc && args.is(at, 'AUTH'))
}
