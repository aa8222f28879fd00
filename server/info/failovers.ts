/** INFO failovers: this server's accounts, the oldest first. An empty address is its own. */
import type { InfoField } from '../../shared/info/field.ts'
import type { Subject } from './subject.ts'

export const FAILOVERS: InfoField<Subject> = {
  tell({ context }, lines) {
    const { accounts } = context.node.replication.wiring.failovers
    lines.push(`failovers:${accounts.length}`)
    for (const [n, { id, at, from, to, witness, cause, since, until, isBound }] of accounts.entries())
      lines.push(
        `failover${n}:id=${id},time_ms=${Math.round(at)},from=${from},to=${to},witness=${witness},` +
          `cause=${cause},stopped_ms=${Math.round(until - since)},upper_bound=${Number(isBound)}`,
      )
  },
  families: [],
}
