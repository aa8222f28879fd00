/** `ulimit -v` and `ulimit -d`: beyond these allocations fail, also those that V8 cannot do without. */
import { readFileSync } from 'node:fs'

/** The bytes that the process may still map; Infinity without a limit, or where the system does not tell. */
export function mappableBytes(): number {
  try {
    const text = readFileSync('/proc/self/limits', 'latin1') + readFileSync('/proc/self/status', 'latin1')
    const figure = (name: string): string | undefined =>
      new RegExp(`^${name}[ \\t]+(\\d+)`, 'm').exec(text)?.[1]
    const left = (limit: string, usedKib: string): number =>
      Number(figure(limit) ?? Number.POSITIVE_INFINITY) - Number(figure(usedKib) ?? 0) * 1024
    return Math.min(left('Max address space', 'VmSize:'), left('Max data size', 'VmData:'))
  } catch {
    return Number.POSITIVE_INFINITY
  }
}
