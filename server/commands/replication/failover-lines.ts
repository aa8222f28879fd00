/** INFO failovers: this server's accounts, the oldest first. An empty address is its own. */
import type { NodeContext } from '../../subsystems.ts'

export function tellFailovers({ node }: NodeContext, lines: string[]): void {
  const { accounts } = node.replication.wiring.failovers
  lines.push(`failovers:${accounts.length}`)
  for (const [n, account] of accounts.entries()) {
    const { id, at, from, to, witness, cause, since, until, isBound, isPartial, lateMs = 0 } = account
    lines.push(
      `failover${n}:id=${id},time_ms=${Math.round(at)},from=${from},to=${to},witness=${witness},` +
        `cause=${cause},stopped_ms=${Math.round(until - since)},upper_bound=${Number(isBound)},` +
        `partial=${Number(isPartial)},late_ms=${Math.max(0, Math.round(lateMs))}`,
    )
  }
}
