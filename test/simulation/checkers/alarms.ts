/* The rule `false alarm`: a server reports damage only after its own disk was harmed. */
import { ALARM } from '../../support/harms.ts'
import { Violation } from './violation.ts'

/** A line of the trace with this word and a host tells of harm to that host's disk. */
export const HARMED = 'HARMED'

export function falseAlarmIn(trace: readonly string[]): Violation | null {
  const harmed = new Set<string | undefined>()
  for (const line of trace.filter(each => each.includes(ALARM) || each.includes(HARMED))) {
    const [, who, word, host] = line.trim().split(' ')
    if (word === HARMED) harmed.add(host)
    else if (!harmed.has(who)) return new Violation('false alarm', line.trim())
  }
  return null
}
