/** The first members of a deployment: those that the operator names, or all that its sentinels know. */

import { addressIn } from '../../../shared/health/fields.ts'
import { answerOf } from '../../../shared/health/observation.ts'
import { type DeploymentMember, membersOf } from '../../../shared/replication/deployment.ts'
import {
  answers,
  entryOf,
  memberAt,
  type Place,
  primaryOf,
  type Shard,
  type Watch,
} from '../../core/deployment/model.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { addressText, parsePort } from '../../core/io/address.ts'
import { Refusal } from '../../core/operation/refusal.ts'
import { type Name, processesOf } from './names.ts'
import { proxyState } from './settle.ts'
import { isVoter } from './steps.ts'

/** Proxies beside applications come and go, so only those on the members' hosts belong. */
export function foundersOf(
  now: Shard,
  names: readonly Name[],
  proxyPort: number | undefined,
): DeploymentMember[] {
  if (names.length === 0 && now.record !== null) return [...now.record.members]
  const sentinel = now.sentinels.find(answers)!
  const socket = now.sentinels.find(({ address }) => 'path' in address)
  if (socket) throw new Mistake(`${socket.where} is a unix socket; name a sentinel as host:port.`)
  const layout = [primaryOf(sentinel), sentinel]
  const nodes = names.length > 0 ? names.flatMap(name => processesOf(name, layout)) : allThatRun(now.watch!)
  if (!nodes.some(({ kind }) => kind === 'sentinel'))
    throw new Refusal('no sentinel is among the members; name whole hosts, or add sentinel=host:port')
  const hosts = [...new Set(nodes.map(({ host }) => host))]
  const proxies =
    proxyPort === undefined
      ? now.proxies.filter(proxy => hosts.includes(proxy.host) && proxyState(now, proxy) !== 'down')
      : hosts.flatMap(host => (proxyPort === 0 ? [] : [{ host, port: parsePort(String(proxyPort)) }]))
  const further = proxies.map(({ host, port }): DeploymentMember => ({ kind: 'proxy', host, port }))
  return [...nodes, ...further.filter(proxy => !entryOf(nodes, proxy))]
}

function allThatRun({ servers, sentinels }: Watch): DeploymentMember[] {
  const naming = 'name the hosts, as in "holdfast members found <host> <host> <host>"'
  const silent = [...servers, ...sentinels].find(({ answer }) => answer instanceof Error)
  if (silent !== undefined) throw new Refusal(`${silent.where} does not answer; start it, or ${naming}`)
  const primary = servers[0]!.info!
  if (primary.deploymentState === 'unfounded')
    throw new Refusal(`the sentinels of a new deployment may not know all members yet; ${naming}`)
  const set = primary.quorum?.members ?? []
  const peers = sentinels.flatMap(each => answerOf(each)!.sentinels)
  return [
    ...servers.map((server): DeploymentMember => {
      const votes = set.length === 0 || set.some(({ id }) => id === server.info!.quorum?.memberId)
      return { kind: 'server', ...(server.address as Place), role: votes ? 'voter' : 'learner' }
    }),
    // The operator may have reached one by an address that the others cannot use.
    ...sentinels.map((sentinel): DeploymentMember => {
      const row = peers.find(({ runid }) => runid === sentinel.info!.runId)
      return { kind: 'sentinel', ...(row === undefined ? (sentinel.address as Place) : addressIn(row)) }
    }),
  ]
}

/**
 * Who founds a deployment again whose servers are empty or silent. Silent sentinels stay listed.
 * @param wanted the primary, as host:port
 */
export function survivorsIn(
  now: Shard,
  wanted: string | null,
): { members: DeploymentMember[]; primary: Place | undefined } {
  const isSilent = (member: DeploymentMember): boolean => !answers(memberAt(now, member))
  const sentinels = membersOf(now.record!, 'sentinel')
  const silent = sentinels.filter(isSilent).map(addressText)
  if (2 * silent.length >= sentinels.length) {
    throw new Refusal(
      `no majority of the sentinels answers (${silent.join(', ')} down), and the rest could return as a ` +
        'second deployment; if their hosts stay off for good, name the others in ' +
        '"holdfast members found <hosts> --accept-loss"',
    )
  }
  const members = now.record!.members.filter(each => each.kind !== 'server' || !isSilent(each))
  const primary = members.find(
    each =>
      isVoter(each) &&
      [each.host, memberAt(now, each).ip].some(
        host => host && addressText({ host, port: each.port }) === wanted,
      ),
  )
  if (wanted !== null && primary === undefined) throw new Refusal(`${wanted} is down or no voter`)
  return { members, primary }
}
