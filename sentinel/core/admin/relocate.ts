/*
 * SENTINEL RELOCATE: an operator names the primary, where no failover could find it. Unlike REMOVE and
 * MONITOR it keeps the settings, passwords and peers, and its epoch brings the address to sentinels that
 * are away. It sends nothing to the servers.
 */
import type { Step } from '../context.ts'
import { switchMaster } from '../failover/switch.ts'
import { closeLinks } from '../monitoring/links.ts'
import { queueReconfScript } from '../scripts.ts'
import { sameAddress } from '../state.ts'
import type { Master } from '../types.ts'

/** @param forgets whether the servers without a connection have moved too, and will not return */
export function relocate(step: Step, master: Master, host: string, port: number, forgets: boolean): void {
  const { state } = step
  const old = master.primary
  if (!sameAddress(state, old.host, old.port, host, port)) {
    master.configEpoch = ++state.currentEpoch
    master.configIsOurs = true
    step.event('warning', '+new-epoch', master, null, String(state.currentEpoch))
    queueReconfScript(step, master, 'leader', old, host, port)
    switchMaster(step, master, host, port)
  }
  for (const [key, replica] of master.replicas) {
    if (replica.command.connected) continue
    // The new primary may found a sync set with generation 1. A higher generation that this replica last
    // reported would make us take that primary for no member, so the report is forgotten.
    replica.quorum = null
    if (!forgets) continue
    closeLinks(step, master, replica)
    master.replicas.delete(key)
  }
  step.persist()
}
