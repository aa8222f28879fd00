/** What a record should list, given the pods of the release or of a shard. */
import type { Peer } from '../../../shared/io/net/conversation.ts'
import type { DeploymentMember } from '../../../shared/replication/deployment.ts'
import { entryOf } from '../../core/deployment/model.ts'

export type Members = readonly DeploymentMember[]

export function memberAt(kind: 'server' | 'sentinel', { host, port }: Peer): DeploymentMember {
  return { kind, host, port, ...(kind === 'server' && { role: 'voter' }) }
}

/** The pods are the voters and the sentinels. Drains stay, as do proxies and learners from elsewhere. */
export function wantedOf(present: Members, pods: Members): Members {
  const domainOf = ({ host }: Peer): string => host.slice(host.indexOf('.'))
  const isGuest = (member: DeploymentMember): boolean =>
    member.kind !== 'sentinel' &&
    member.role !== 'voter' &&
    !pods.some(pod => pod.kind === member.kind && domainOf(pod) === domainOf(member))
  return [...pods.map(pod => ({ ...entryOf(present, pod), ...pod })), ...present.filter(isGuest)]
}

export function isAsWanted(present: Members, pods: Members): boolean {
  const isListed = (pod: DeploymentMember, entry = entryOf(present, pod)): boolean =>
    entry !== undefined && entry.role === pod.role
  return pods.every(pod => isListed(pod)) && wantedOf(present, pods).length === present.length
}
