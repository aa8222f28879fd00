/* The rule `false alarm`: a server reports damage only after its own disk was harmed. */
import { ALARM } from '../../support/harms.ts'
import { Violation } from './violation.ts'

/** A line of the trace with this word and a host tells of harm to that host's disk. */
export const HARMED = 'HARMED'

/** What a member logs that finds its leader without committed writes. */
export const LOSS = 'Confirmed writes are lost'

export function falseAlarmIn(trace: readonly string[]): Violation | null {
  const harmed = new Set<string | undefined>()
  for (const line of trace.filter(each => each.includes(ALARM) || each.includes(HARMED))) {
    const [, who, word, host] = line.trim().split(' ')
    if (word === HARMED) harmed.add(host)
    else if (!harmed.has(who)) return new Violation('false alarm', line.trim())
  }
  const loss = harmed.size === 0 ? trace.find(line => line.includes(LOSS)) : undefined
  return loss === undefined ? null : new Violation('false alarm', loss.trim())
}
