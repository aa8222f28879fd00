/** The conditions of Valkey 9.2's EXEC: `IFEQ key value`, `IFNE key value`, `NX key` and `XX key`. */
import type { Args } from '../resp/args.ts'

/** The positions of their keys, each after its keyword. Null if the request is malformed. */
export function conditionKeys(exec: Args): number[] | null {
  const keys: number[] = []
  for (let at = 1; at < exec.argc;) {
    const hasValue = exec.is(at, 'IFEQ') || exec.is(at, 'IFNE')
    if (!hasValue && !exec.is(at, 'NX') && !exec.is(at, 'XX')) return null
    keys.push(at + 1)
    at += hasValue ? 3 : 2
    if (at > exec.argc) return null
  }
  return keys
}
