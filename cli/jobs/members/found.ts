/** The one act that makes a record: for new servers, or for a deployment that has run without one. */
import {
  type DeploymentMember,
  type DeploymentRecord,
  votersOf,
} from '../../../shared/replication/deployment.ts'
import {
  answers,
  generationOf,
  hasData,
  isAt,
  isConfirmed,
  isSameProcess,
  isStarting,
  latestIn,
  type Member,
  memberAt,
  names,
  type Place,
  type Shard,
} from '../../core/deployment/model.ts'
import { addressText } from '../../core/io/address.ts'
import { replicate } from '../../core/operation/directives.ts'
import type { Operation, Plan } from '../../core/operation/operation.ts'
import { nameOf, Refusal, silenceOf } from '../../core/operation/refusal.ts'
import { isPaired } from '../../core/sites/pair.ts'
import { refuseLockedOut } from './checks.ts'
import {
  catchUp,
  giveId,
  refuseOtherData,
  refuseOtherModes,
  refuseOutdated,
  refuseStranger,
  refuseUnresolved,
} from './enlist.ts'
import { memberLines } from './listing.ts'
import { lackInSentinels, lackInServers, lackOfPrimary, sentinelsIn } from './settle.ts'
import { isVoter, refuseSize } from './steps.ts'

interface Founding {
  /** By default the one that the members have. */
  readonly id?: string | undefined
  readonly members: readonly DeploymentMember[]
  /** One of the voters; by default the one that acts as the primary. */
  readonly primary?: Place | undefined
  /** Also if the sentinels remember a deployment of which no server is left. */
  readonly acceptLoss?: boolean | undefined
  /** No person has accepted the loss, so it does not extend to the data of a standby. */
  readonly isUnattended?: boolean
}

/**
 * Waits for all voters and most sentinels. If a server has a record already, that is the result.
 * @throws Mistake if the founding is refused, or makes no progress
 */
export async function found(op: Operation, founding: Founding): Promise<DeploymentRecord> {
  refuseSize(founding.members)
  const seeds = [...founding.members, ...(op.options.seeds ?? [])]
  let isOurs = false
  const plan = (now: Shard): Plan<DeploymentRecord> | string => {
    const members = founding.members.map(member => memberAt(now, member))
    const id = founding.id ?? members.find(({ deployment }) => deployment !== undefined)?.deployment
    if (id !== undefined) for (const member of members) refuseStranger(member, id)
    const record = latestIn(now.servers.filter(({ deployment }) => deployment === id))
    if (record !== null && isPaired(now) && now.role !== 'active') return { steps: [], result: record }
    const isVacant = record === null || isAbandoned(now, record)
    if (isVacant || isRestored(now, record)) {
      if (!isVacant && !founding.acceptLoss)
        throw new Refusal(
          'the servers have their record only from a backup; to go on with it, add --accept-loss',
        )
      isOurs = true
      return planOf(op, now, founding, id)
    }
    if (isConfirmed(now.acting)) return { steps: [], result: now.record!, settle: () => finish(op, now) }
    if (founding.acceptLoss && !founding.isUnattended && lacksVoters(now, record))
      throw new Refusal(
        'the deployment is founded, but most of its voters have lost their disks; ' +
          'to go on with the data that is left, run "holdfast failover --accept-loss"',
      )
    const lack = isOurs || isUnused(now, record) ? lackOfPrimary(now) : null
    return { steps: [], result: record, settle: () => lack }
  }
  return op.carryOut(() => op.shard({ seeds }), plan)
}

/** No write can have been confirmed under this record, as far as those know who answer. */
function isUnused({ servers, sentinels }: Shard, { generation }: DeploymentRecord): boolean {
  return (
    !servers.some(each => hasData(each) || isConfirmed(each) || generationOf(each) > 0) &&
    !sentinels.some(({ record }) => record !== null && record.generation >= generation)
  )
}

/** A voter has lost its disk in the middle of the founding, which waits for it in vain. */
function isAbandoned(now: Shard, record: DeploymentRecord): boolean {
  const voters = votersOf(record)
  return (
    record.version === 1 &&
    isUnused(now, record) &&
    voters.every(voter => memberAt(now, voter).info?.isLoading === false) &&
    voters.some(voter => memberAt(now, voter).memberId !== voter.id)
  )
}

/** The primary waits in vain for a sync set under a record that has been used. */
function lacksVoters(now: Shard, record: DeploymentRecord): boolean {
  const voters = votersOf(record)
  const lost = voters.filter(voter => ![undefined, voter.id].includes(memberAt(now, voter).memberId))
  return now.acting?.info?.quorum?.state === 'forming' && 2 * lost.length >= voters.length
}

/** The record has come with a file, and the servers cannot serve under it. */
function isRestored({ servers, sentinels }: Shard, record: DeploymentRecord): boolean {
  if (servers.some(each => generationOf(each) > 0 || each.info?.isLoading)) return false
  if (sentinels.some(({ record: known }) => known?.id === record.id && known.generation > record.generation))
    return true
  const isMember = ({ memberId: id }: Member): boolean =>
    id !== undefined && record.members.some(each => each.id === id)
  return (
    !servers.some(each => isConfirmed(each) || isMember(each)) &&
    servers.some(({ info }) => info?.quorum?.state === 'forming')
  )
}

function planOf(
  op: Operation,
  now: Shard,
  { members, primary: wanted, acceptLoss, isUnattended }: Founding,
  id: string | undefined,
): Plan<DeploymentRecord> | string {
  const seen = members.map(member => memberAt(now, member))
  const voters = seen.filter((_, at) => isVoter(members[at]))
  const absence = absenceAmong(voters, seen)
  if (absence !== null) return absence
  if (id === undefined) throw new Refusal('no member has a deployment-id; --id gives them one')
  const witness = now.sentinels.find(({ record }) => record?.id === id)
  if (witness !== undefined && !acceptLoss) {
    throw new Refusal(
      `${nameOf(witness)} knows that the deployment was founded, and no server that answers has its ` +
        'record; if their disks are lost for good, add --accept-loss',
    )
  }
  const primary = wanted ? voters.find(voter => isAt(voter, wanted)) : choosePrimary(now, voters)
  if (primary === undefined) return 'none of the voters is the primary'
  const servers = seen.filter(each => each.kind === 'server' && answers(each))
  for (const server of servers) refuseOtherData(server, primary)
  for (const server of servers) refuseOutdated(server)
  if (!acceptLoss && !isUnattended) refuseOtherModes(servers, primary)
  const record = {
    id,
    generation: (now.record?.generation ?? 0) + 1,
    version: 1,
    members: members.map((member, at) => ({ ...member, id: seen[at]!.memberId })),
  }
  const check = async (): Promise<string[]> => {
    await refuseUnresolved(op, now.sentinels, seen)
    for (const server of servers) await refuseLockedOut(op, server, primary, id)
    return memberLines(members)
  }
  const take = async (): Promise<string> => {
    if (primary.info!.role !== 'primary') await replicate(op, primary, null)
    const lacks = await Promise.all(servers.map(server => catchUp(op, now, server, primary)))
    const lack = lacks.find((each, at) => each !== null && voters.includes(servers[at]!))
    if (lack) return lack
    for (const server of servers) await giveId(op, server, id)
    if (voters.some(voter => voter.memberId === undefined)) return 'the servers lack the deployment-id'
    const words = ['DEPLOYMENT', 'FOUND', JSON.stringify(record)]
    await op.ask(primary, ...words).catch((error: Error) => {
      // Only a server that names the flag knows the argument.
      if (!acceptLoss || isUnattended || !error.message.includes('--accept-loss')) throw error
      return op.ask(primary, ...words, 'ACCEPT-LOSS')
    })
    op.advance('founded')
    return `${addressText(primary)} has not confirmed the record`
  }
  return {
    steps: [{ what: `Make the record, with ${primary.where} as the primary.`, take }],
    result: record,
    check,
  }
}

/** Those who are silent or still load may know of an earlier founding. */
function absenceAmong(voters: readonly Member[], all: readonly Member[]): string | null {
  const sentinels = all.filter(({ kind }) => kind === 'sentinel')
  const silent = sentinels.filter(each => !answers(each))
  const missing = [...voters, ...(2 * silent.length >= sentinels.length ? silent : [])].find(
    each => !answers(each),
  )
  if (missing !== undefined) return silenceOf(missing)
  const loading = all.find(isStarting)
  return loading === undefined ? null : `${nameOf(loading)} is loading data`
}

/** A replica is promoted only where there is nothing to lose, and no primary. */
function choosePrimary({ acting: primary, servers }: Shard, voters: readonly Member[]): Member | undefined {
  const acting = voters.filter(({ info }) => info!.role === 'primary')
  const named = acting.filter(each => primary !== null && isSameProcess(each, primary))
  if (primary !== null && named.length === 0 && hasData(primary))
    throw new Refusal(`the primary ${addressText(primary)} is not among the voters`)
  const ranked = [...named, ...acting]
  if (servers.some(hasData)) return ranked.find(hasData) ?? ranked[0]
  // One that has the record of an unfinished founding follows nobody who lacks it.
  return [...ranked, ...voters].find(({ record }) => record !== null) ?? ranked[0] ?? voters[0]
}

async function finish(op: Operation, now: Shard): Promise<string | null> {
  const [primary, record] = [now.acting!, now.record!]
  const sentinels = sentinelsIn(now)
  for (const sentinel of sentinels) await giveId(op, sentinel, record.id)
  // One that names the primary tells the others.
  const isAstray = (sentinel: Member): boolean =>
    !names(sentinel, primary) && (sentinel.record?.generation ?? 0) < record.generation
  if (sentinels.every(isAstray)) {
    for (const sentinel of sentinels)
      await op.ask(sentinel, 'SENTINEL', 'RELOCATE', now.name!, primary.host, primary.port)
  }
  return lackInServers(now) ?? lackInSentinels(now, record.members)
}
