/* Our copy of the deployment's record: from whom we take one, and what that does to the quorum. */
import { type DeploymentRecord, isLater, membersOf } from '../../../shared/replication/deployment.ts'
import { jsonOf } from '../../../shared/replication/schema.ts'
import type { Step } from '../context.ts'
import { greetAtOnce } from '../failover/switch.ts'
import type { Hello } from '../hellos/hello.ts'
import { answers, isInformed, isPassive } from '../site/role.ts'
import { hasCurrentInfo, listed, majorityOf, sameAddress, serversOf } from '../state.ts'
import type { Instance, Master } from '../types.ts'
import { markListedProxies } from './proxies.ts'
import { applyRecord } from './roster.ts'
import { confirms, entryFor, isReplicaOf, isUnfounded, laterRecord, omitsUs } from './standing.ts'

/** A server's INFO has arrived. */
export function mirrorServer(step: Step, master: Master, server: Instance): void {
  if (isPassive(master)) return mirrorPassive(step, master, server)
  if (!server.deployment?.record) return
  const { record, listsItself } = server.deployment
  const ours = master.record
  if (server === master.primary && confirms(step.state, master, server)) {
    if (ours === null || !isLater(ours, record) || wasUndone(step, master, record)) take(step, master, record)
  } else if (listsItself && laterRecord(master, server) !== null && record.generation === ours?.generation) {
    // We were removed while we were away, so no peer will tell us, and our primary may be as stale as we are.
    if (omitsUs(step.state, master, record)) take(step, master, record)
  }
}

/** The active site keeps its standby's record. That undoes what a deposed site had changed by itself. */
function mirrorPassive(step: Step, master: Master, server: Instance): void {
  const { role, record } = master.site!
  const isKept = role === 'standby' && record.standby?.id === master.deploymentId
  const latest = isKept ? record.standby : server.deployment?.listsItself && laterRecord(master, server)
  if (latest && isInformed(master, server)) take(step, master, latest)
}

/**
 * Our primary has an earlier record than we have. Either a failover without quorum writes has lost the
 * change, or that primary runs on old files. Only in the first case does a server of our record follow it.
 */
function wasUndone({ state }: Step, master: Master, earlier: DeploymentRecord): boolean {
  if (earlier.generation !== master.record!.generation) return false
  return [...master.replicas.values()].some(replica => {
    const { deployment, masterLinkUp } = replica
    if (!hasCurrentInfo(replica) || !masterLinkUp || !isReplicaOf(state, replica, master.primary))
      return false
    const entry = entryFor(state, listed(master, 'server'), deployment?.memberId, replica)
    return entry !== undefined && deployment?.record?.version === earlier.version
  })
}

/** A sentinel has shown its record on our port. That counts where our own primary cannot tell us. */
export function mirrorPeer(step: Step, master: Master, hello: Hello, record: DeploymentRecord): void {
  const { primary, record: ours } = master
  if (record.id !== master.deploymentId || (ours !== null && !isLater(record, ours))) return
  // Our first record may list us by a name that we have yet to look up.
  if (ours !== null && omitsUs(step.state, master, record)) return
  const agrees = sameAddress(step.state, primary.host, primary.port, hello.masterHost, hello.masterPort)
  if (isPassive(master) && ![...master.replicas.values()].some(answers)) return take(step, master, record)
  const isOutdated = record.generation === ours?.generation && hello.configEpoch < master.configEpoch
  if (!isOutdated && (primary.sdown || !agrees || staysUnfounded(step, master))) take(step, master, record)
}

/**
 * We and our primary have both lost our disks. It looks the same if the founding is later than its last INFO,
 * and with the record we would then hold it for down. So only an INFO counts that we have asked for since.
 */
function staysUnfounded({ now }: Step, master: Master): boolean {
  const { primary } = master
  if (!hasCurrentInfo(primary) || !isUnfounded(primary)) return false
  master.recordOfferedAt ||= now
  primary.changedAt ||= now
  return primary.lastInfoSent > master.recordOfferedAt && !primary.infoPending
}

function take(step: Step, master: Master, record: DeploymentRecord): void {
  if (master.record !== null && jsonOf(record) === jsonOf(master.record)) return
  master.quorum = quorumAmong(master, membersOf(record, 'sentinel').length)
  master.record = record
  master.recordOfferedAt = 0
  markListedProxies(step.state, master)
  step.persist()
  step.event(
    'notice',
    '+deployment',
    master,
    master.primary,
    `${record.id} ${record.generation} ${record.version}`,
  )
  applyRecord(step, master)
  greetAtOnce(master)
  for (const server of serversOf(master)) server.changedAt ||= step.now
}

/** A majority stays one. Another quorum is kept, unless fewer sentinels could then fail than before. */
function quorumAmong(master: Master, size: number): number {
  const { quorum } = master
  const before = listed(master, 'sentinel').length
  if (size === 0) return quorum
  // The file of a new sentinel was written for a size that we do not know.
  if (before === 0)
    return quorum === 1 || (size === master.sentinels.size + 1 && quorum <= size) ? quorum : majorityOf(size)
  if (quorum === majorityOf(before)) return majorityOf(size)
  return Math.min(quorum, Math.max(majorityOf(size), quorum - (before - size)))
}
