/*
 * Makes the sentinels and servers that we watch those of the record. A member is known by its ID wherever it
 * is, so a record with old addresses strands nobody; one that has lost its disk is known by its address.
 * Names resolve and servers answer only later, so this is repeated.
 */
import type { DeploymentMember } from '../../../shared/replication/deployment.ts'
import type { Step } from '../context.ts'
import { addReplica } from '../failover/switch.ts'
import { closeLinks } from '../monitoring/links.ts'
import { listedReplicas } from '../monitoring/listed-replicas.ts'
import { addressKey, createInstance, findReplica, hasCurrentInfo, listed, serversOf } from '../state.ts'
import type { Instance, Master } from '../types.ts'
import { belongs, entryFor, isOwnPlace, omitsUs, ownHosts, samePlace } from './standing.ts'

const AGAIN_MS = 250
const ASK_AGAIN_MS = 1000

export function reviewRoster(step: Step, master: Master): void {
  if (step.now - master.recordAppliedAt >= AGAIN_MS) applyRecord(step, master)
}

export function applyRecord(step: Step, master: Master): void {
  if (master.record === null) return
  master.recordAppliedAt = step.now
  const isUnlisted = omitsUs(step.state, master, master.record)
  master.isUnlisted = isUnlisted
  // A member with a new ID finds itself in the record only once it knows its address.
  if (isUnlisted !== master.saidUnlisted && ownHosts(step.state, master).length > 0) {
    master.saidUnlisted = isUnlisted
    step.event('warning', isUnlisted ? '+unlisted' : '-unlisted', master, master.primary)
  }
  seatSentinels(step, master)
  seatServers(step, master)
}

export function forget(step: Step, master: Master, inst: Instance): void {
  const peers = inst.kind === 'sentinel' ? master.sentinels : master.replicas
  closeLinks(step, master, inst)
  peers.delete(inst.name)
  step.persist()
  step.event('notice', `-${inst.kind}`, master, inst)
}

/** Each entry gets at most one peer, and so does each address, so that no vote counts twice. */
function seatSentinels(step: Step, master: Master): void {
  const { state } = step
  const entries = listed(master, 'sentinel')
  const own =
    entries.find(({ id }) => id === state.myid) ?? entries.find(each => isOwnPlace(state, master, each))
  const free = new Set(entries.filter(each => each !== own))
  // The latest was admitted in the place of the others.
  for (const peer of [...master.sentinels.values()].reverse()) {
    const entry = entryFor(state, entries, peer.runId, peer)
    const isSeated = entry !== undefined && !isOwnPlace(state, master, peer) && free.delete(entry)
    if (entries.length > 0 ? !isSeated : peer.runId === '') forget(step, master, peer)
  }
  for (const entry of free) {
    const { host, port, id = '' } = entry
    const isTaken = [...master.sentinels.values()].some(
      peer => peer.name === id || samePlace(state, peer, entry),
    )
    if (isTaken || isOwnPlace(state, master, entry)) continue
    const peer = createInstance('sentinel', id || addressKey(host, port), host, port, step.now)
    peer.runId = id
    master.sentinels.set(peer.name, peer)
    step.persist()
    step.event('notice', '+sentinel', master, peer)
  }
}

function seatServers(step: Step, master: Master): void {
  const { state } = step
  const { primary } = master
  const entries = listed(master, 'server')
  const kept = new Set([
    master.promoted,
    master.successor,
    ...entries.map(each => occupantOf(step, master, each)),
  ])
  for (const replica of master.replicas.values()) {
    if (kept.has(replica)) continue
    const isAlias = replica.runId !== '' && [primary, ...kept].some(each => each?.runId === replica.runId)
    if (!replica.sdown && !isAlias && (!hasCurrentInfo(replica) || belongs(state, master, replica))) continue
    // While the primary shows it, it would be discovered again.
    const shown = hasCurrentInfo(primary) ? listedReplicas(primary.info, true) : []
    if (!shown.some(({ host, port }) => findReplica(state, master, host, port) === replica))
      forget(step, master, replica)
    else if (step.now - primary.lastInfoSent >= ASK_AGAIN_MS) primary.changedAt ||= step.now
  }
}

/** The server that we watch for an entry; adds one if there is none. */
function occupantOf(step: Step, master: Master, entry: DeploymentMember): Instance {
  const { host, port, id } = entry
  const isThere = (server: Instance): boolean => server.host === host && server.port === port
  const isListed = (server: Instance): boolean =>
    listed(master, 'server').some(each => each.host === server.host && each.port === server.port)
  // A member at another's address may have left its own to that one, so both addresses stay watched.
  const hasMoved = (server: Instance): boolean =>
    !!id && server.deployment?.memberId === id && !server.sdown && !isListed(server)
  // Two listed names stay two servers, even if an old lookup gives them one address.
  const isAlias = (server: Instance): boolean =>
    samePlace(step.state, server, entry) && !listed(master, 'server').some(each => each.host === server.host)
  const found = serversOf(master).find(each => isThere(each) || isAlias(each) || hasMoved(each))
  if (found !== undefined) return found
  const replica = addReplica(step, master, host, port)
  step.persist()
  step.event('notice', '+slave', master, replica)
  return replica
}
