/**
 * What the manager finds wrong with the objects of a release. The processes cannot see that, so the tools in
 * a pod add it to their verdict.
 */
import type { Problem } from '../../../shared/health/verdict.ts'

export interface Finding {
  /** In the style of an event's reason, such as `ObjectMissing`. */
  readonly reason: string
  /** Critical if clients cannot connect, or if a pod that is replaced would not start. */
  readonly severity: 'critical' | 'warning'
  /** One line of whole sentences, with the command that mends it. */
  readonly text: string
}

let source = async (): Promise<readonly Finding[]> => []

export function takeFindingsFrom(read: () => Promise<readonly Finding[]>): void {
  source = read
}

/** None outside of a pod. */
export async function releaseProblems(): Promise<Problem[]> {
  const findings = await source()
  return findings.map(({ reason, severity, text }) => ({
    code: reason,
    severity,
    address: null,
    message: text,
  }))
}
