/*
 * A server that has lost its disk serves nothing until it has the record again. If no other can take over, a
 * store waits for an operator. A cache gets our copy of the record, and begins empty.
 */
import { commandName, type Step } from '../context.ts'
import { selectReplica } from '../failover/selection.ts'
import { hasCurrentInfo, listed, serversOf } from '../state.ts'
import type { Instance, Master } from '../types.ts'
import { entryFor } from './standing.ts'

/** After each INFO. */
export function recallCache(step: Step, master: Master): void {
  const { now, state } = step
  const { primary, record } = master
  const lacksRecord = (server: Instance): boolean =>
    hasCurrentInfo(server) &&
    server.deployment?.isCache === true &&
    !server.deployment.isStranger &&
    !server.loading &&
    (server.deployment.record?.generation ?? 0) < (record?.generation ?? 0)
  if (master.isUnlisted || !(master.odown || lacksRecord(primary))) return
  const servers = serversOf(master)
  const entries = listed(master, 'server')
  const isKnown = master.odown
    ? servers.every(server => server.sdown || hasCurrentInfo(server))
    : servers.length >= entries.length && servers.every(lacksRecord)
  if (!isKnown || selectReplica(state, master, now) !== null) return
  // A primary passes it on. One that has come back as a replica is replaced, or else reinstated.
  const leads = lacksRecord(primary) && primary.roleReported === 'master'
  const replicas = [...master.replicas.values()].filter(lacksRecord)
  for (const server of leads || replicas.length === 0 ? [primary].filter(lacksRecord) : replicas) {
    if (entryFor(state, entries, undefined, server) === undefined) continue
    step.send(server, 'intent', [
      [commandName(master, server, 'DEPLOYMENT'), 'RECALL', JSON.stringify(record)],
    ])
  }
}
