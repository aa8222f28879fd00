/* Says in the log what ends an outage that the sentinels cannot end. It decides nothing. */
import { atSentinel, hostAndPort, IF_GONE, RELOCATE, relocateTo } from '../../shared/replication/remedies.ts'
import { checkQuorum } from './admin/queries.ts'
import type { Step } from './context.ts'
import { isImpostor } from './deployment/standing.ts'
import { mayBeReinstated, selectReplica } from './failover/selection.ts'
import { allInstances, findReplica, hasCurrentInfo, serversOf } from './state.ts'
import { generationOf, isMember, leads } from './sync-set.ts'
import type { Master } from './types.ts'

/** A failover is over by then, ms. */
const LASTING_MS = 3000

export function advise(step: Step, master: Master): void {
  const { primary, name } = master
  if (master.isUnlisted || !primary.sdown || step.now - primary.sdownSince < LASTING_MS) return
  const advice = adviceOf(step, master)
  if (advice !== null) step.warnRarely(`${name} ${advice}`, `'${name}' has no primary: ${advice}`)
}

function adviceOf({ state, now }: Step, master: Master): string | null {
  const local = [...allInstances(master)].find(({ localAddress }) => localAddress !== '')?.localAddress
  const host = state.announceIp || local || '127.0.0.1'
  const run = (command: string): string =>
    `run "${atSentinel(command, { host, port: state.announcePort || state.port, masterName: master.name })}".`
  const servers = serversOf(master)
  const answering = servers.filter(server => server.command.connected && (server.loading || !server.sdown))
  if (servers.some(server => server.loading && server.command.connected)) return null
  if (answering.length === 0 && !master.primary.command.connected)
    return `no server answers. Start them; if they have new addresses, ${run(RELOCATE)}`
  if (
    master.record !== null &&
    servers.every(each => hasCurrentInfo(each) && isImpostor(state, master, each))
  )
    return 'no server has its record. If their disks are lost, run "holdfast members found --accept-loss".'
  const { masterHost, masterPort, masterLinkUp, roleReported, command } = master.primary
  const isLinked = command.connected && roleReported === 'slave' && masterLinkUp
  if (isLinked && findReplica(state, master, masterHost, masterPort) === undefined) {
    const known = servers
      .filter(each => each.command.connected)
      .map(each => hostAndPort(each.host, each.port))
    const real = hostAndPort(masterHost, masterPort)
    return `it has become a replica of ${real}. If that is the primary, ${run(relocateTo(real, known))}`
  }
  const lastResort = `with their data, or wait if they are busy. ${IF_GONE}`
  if (generationOf(master) > 0 && !servers.some(server => leads(master, server, now))) {
    const intact = servers.filter(
      each => each.command.connected && isMember(master, each) && each.quorum!.intact,
    )
    if (2 * intact.length <= servers.length)
      return `too few members can elect one. Start the missing ones ${lastResort}`
  }
  if (selectReplica(state, master, now) === null && !mayBeReinstated(state, master))
    return `no replica can be promoted. Start the missing servers ${lastResort}`
  const { quorumReachable, majorityReachable } = checkQuorum(master)
  if (quorumReachable && majorityReachable) return null
  return `too few sentinels are left for a failover. Start them; if the primary is gone, ${run('failover')}`
}
