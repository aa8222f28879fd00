/*
 * When the sentinels cannot elect one of them in time, the members of a sync set elect a leader by
 * themselves (server/quorum/self-nomination.ts). A sentinel then names that leader without an election: it
 * commands no server, and only passes on what a majority of the servers has decided.
 *
 * Like a forced failover, this takes a new configuration epoch without votes, so that proxies prefer the
 * address, and the other sentinels adopt it when they return.
 */
import type { Step } from '../context.ts'
import { queueReconfScript } from '../scripts.ts'
import { votesNeeded } from '../state.ts'
import { electionMs, rivalLeader } from '../sync-set.ts'
import type { Master } from '../types.ts'
import { switchMaster } from './switch.ts'

/** Peers that agree with us have this long to name the leader by a failover, ms. */
const FAILOVER_MS = 4000

export function followLeader(step: Step, master: Master): void {
  const { now, state } = step
  const { failoverState, primary } = master
  if (!primary.sdown || (failoverState !== 'none' && failoverState !== 'wait_start')) return
  const leader = rivalLeader(master, now)
  if (leader === null || leader === primary) return
  // A peer in TILT answers, but does not agree that the primary is down.
  const agreeing = 1 + [...master.sentinels.values()].filter(peer => peer.masterDown && !peer.sdown).length
  // When a partition ends, we may see the leader before the peers that have promoted it.
  const patience = agreeing < votesNeeded(master) ? state.periods.ping : FAILOVER_MS + electionMs(master)
  if (now - leader.roleReportedTime < patience) return
  master.configEpoch = ++state.currentEpoch
  master.configIsOurs = false
  step.persist()
  step.event('warning', '+new-epoch', master, null, String(state.currentEpoch))
  step.event('warning', '+follow-leader', master, leader)
  queueReconfScript(step, master, 'observer', primary, leader.host, leader.port)
  switchMaster(step, master, leader.host, leader.port)
}
