/* Makes the record of an appliance with sentinels, and keeps the processes of this run in it. */
import type { DeploymentMember } from '../../shared/replication/deployment.ts'
import type { Info } from '../core/connect/info.ts'
import { entryOf } from '../core/deployment/model.ts'
import { host } from '../core/local/layout.ts'
import type { Operation } from '../core/operation/operation.ts'
import { changeMembers } from '../jobs/members/change.ts'
import { found } from '../jobs/members/found.ts'
import type { Members } from '../jobs/members/steps.ts'

/**
 * Does what the record needs now, and returns whether there was anything.
 * @param op its seeds are the appliance's processes, which all answer but for the proxy
 * @param infos of the servers
 */
export async function keepRecord(
  op: Operation,
  infos: readonly Info[],
  acceptLoss: boolean,
  formerProxyPort: number | undefined,
): Promise<boolean> {
  const record = infos.find(info => info.deploymentState === 'confirmed')?.record
  if (record) return listOwn(op, record.members, formerProxyPort)
  if (!awaitsFounding(infos)) return false
  await found(op, { members: op.options.seeds!, acceptLoss })
  return true
}

/** The same for a record that exists. */
export async function listOwn(
  op: Operation,
  members: Members,
  formerProxyPort: number | undefined,
): Promise<boolean> {
  const wanted = withOwn(members, op.options.seeds!, formerProxyPort)
  if (wanted.length === members.length && wanted.every(each => members.includes(each))) return false
  await changeMembers(op, wanted)
  return true
}

/** A sync set, or an asynchronous replica with the record, comes to a primary by itself. */
function awaitsFounding(infos: readonly Info[]): boolean {
  if (infos.some(info => info.deploymentId === undefined || info.quorum?.generation)) return false
  return infos.some(info => info.quorum?.state === 'forming') || !infos.some(info => info.hasRecord)
}

/** Nodes on new ports replace the local ones of their kind. What else the user has added stays. */
function withOwn(present: Members, own: Members, formerProxyPort: number | undefined): Members {
  const missing = own.filter(each => !entryOf(present, each))
  const isFormer = (member: DeploymentMember): boolean =>
    member.host === host &&
    !entryOf(own, member) &&
    (member.kind === 'proxy'
      ? member.port === formerProxyPort
      : missing.some(({ kind }) => kind === member.kind))
  return [...present.filter(member => !isFormer(member)), ...missing]
}
