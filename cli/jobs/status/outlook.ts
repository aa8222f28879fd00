/** The members in `status`, and what can fail now. */
import { lossesIn, whatCanFail, zoneLosses } from '../../../shared/health/resilience.ts'
import type { MemberRow, Outlook } from '../../../shared/health/roster.ts'
import type { Problem } from '../../../shared/health/verdict.ts'

export function describeOutlook({ members, resilience }: Outlook, problems: readonly Problem[]): string[] {
  const line = (title: string, rows: readonly MemberRow[]): string[] =>
    rows.length === 0 ? [] : [`${title}: ${rows.map(({ address }) => address).join(', ')}`]
  const learners = members.filter(({ role }) => role === 'learner')
  const drained = members.filter(row => row.drained)
  const losses = resilience === null ? [] : [...lossesIn(resilience), ...zoneLosses(resilience)]
  return [
    ...line('learners', learners),
    ...line('drained', drained),
    `what can fail now: ${resilience === null ? 'unknown' : whatCanFail(resilience, members)}`,
    ...losses
      .filter(loss => !problems.some(({ message }) => message.includes(loss)))
      .map(loss => `  ${loss}`),
  ].map(each => `  ${each}`)
}
