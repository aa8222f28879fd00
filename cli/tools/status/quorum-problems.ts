/** What is wrong with quorum writes, and what to do about it. */

import {
  byLatestData,
  type ServerInfo,
  type SyncSetSummary,
} from '../../../shared/replication/sync-set-summary.ts'
import { shellWord } from '../../hints.ts'
import { keyCount } from '../connect/fields.ts'
import { Refused } from '../failure.ts'
import { count } from '../output.ts'
import { critical, type Problems, warning } from './problem.ts'
import { answerOf, type Survey } from './survey.ts'

/** Why a member confirms no writes, by its state. */
const ABSENCES = new Map([
  ['down', 'does not answer the leader'],
  ['syncing', 'is catching up'],
  ['left', 'has left the sync set or lost its state, and the leader has not dropped it yet'],
])

/** Null unless two sync sets have confirmed writes; no tool can know whose count. */
export function disputeIn(servers: readonly ServerInfo[]): string | null {
  const parties = byLatestData(servers).filter(({ info }) => info!.quorum_rival_members !== undefined)
  if (parties.length === 0) return null
  const choices = [...Map.groupBy(parties, ({ info }) => info!.quorum_rival_members).values()].map(side => {
    const { address, info } = side.find(each => each.info!.quorum_state === 'leader') ?? side[0]!
    return `"holdfast cli ${address} quorum accept-loss" (${count(keyCount(info!), 'key')})`
  })
  // The sentinels may know only one side.
  const unseen = parties[0]!
    .info!.quorum_rival_members!.split(',')
    .filter(each => !parties.some(({ address }) => address === each))
  if (choices.length === 1 && unseen.length > 0)
    choices.push(`the same on a member of the other set (${unseen.join(', ')})`)
  const what = 'Two sync sets have confirmed writes, and the data of one must be discarded'
  return `${what}. Keep that of one server with ${choices.join(' or ')}.`
}

/** For a server that has started from the RDB file at `path`, and got the data of its sync set instead. */
export function replacedBackup(server: string, path: string): string {
  return (
    `${server} has started from a backup, but got the data of the other members instead. To give it to ` +
    `all, run "holdfast restore ${shellWord(path)} --replace". Removing that file ends this warning.`
  )
}

/** @param accept the command that accepts a loss */
export function* ofQuorumWrites(
  { servers }: Pick<Survey, 'servers'>,
  set: SyncSetSummary | null,
  accept = 'holdfast failover --accept-loss',
): Problems {
  if (set === null) return
  const { state, trouble, members, needed } = set
  const { where } = servers[0]!
  const primary = answerOf(servers[0]!)
  const named = (wanted: string) => members.filter(each => each.state === wanted).map(each => each.address)
  // A server that refuses to be asked may be the leader.
  if (state !== 'serving' && servers.some(({ answer }) => answer instanceof Refused)) return
  const dispute = disputeIn(servers.map(server => ({ address: server.where, info: answerOf(server) })))
  if (dispute !== null) yield critical('rival-sync-sets', null, dispute)
  else if (state === 'serving') yield* whileServing(servers, set)
  else if (state === 'pending') {
    yield warning('sync-set-pending', where, `Writes are asynchronous until there is a sync set: ${trouble}.`)
  } else if (state === 'forming') {
    const what = `Writes are refused until there is a sync set: ${trouble}`
    const isSmall = trouble?.includes('quorum-min-servers') || primary?.quorum_absent_servers
    const remedy = isSmall ? ` Start the other servers; if there are none, run "${accept}".` : ''
    yield critical('sync-set-forming', where, `${what}.${remedy}`)
  } else if (primary?.role === 'master' && primary.quorum_state === undefined) {
    const what = `The primary ${where} has quorum writes off, but other servers have a sync set`
    const holders = servers.filter(server => Number(answerOf(server)?.quorum_generation) > 0)
    const commands = holders.map(server => `"holdfast cli ${server.where} quorum leave"`)
    const remedy = `If the primary has the right data, run ${commands.join(' and ')}`
    yield critical('stale-sync-set', where, `${what}, and do not follow it. ${remedy}.`)
  } else if (state === 'halted') {
    const what = `Writes have stopped: ${named('not-intact').join(', ')} may have lost confirmed writes`
    yield critical('possible-loss', null, `${what}. "${accept}" goes on with the latest data that is left.`)
  } else {
    const down = named('down')
    const lacking = down.length > 0 && named('intact').length + named('loading').length < needed
    const remedy = lacking ? ` Start ${down.join(', ')}; if that is impossible, run "${accept}".` : ''
    const why = trouble === null ? '' : `: ${trouble}`
    yield critical(
      'no-leader',
      null,
      `Writes have stopped, because the sync set has no leader${why}.${remedy}`,
    )
  }
}

function* whileServing(servers: Survey['servers'], set: SyncSetSummary): Problems {
  const { members, needed, leader, trouble } = set
  const missing = members.filter(({ state }) => ABSENCES.has(state))
  const left = `${members.length - missing.length} of ${members.length} confirm writes, and ${needed} must`
  if (trouble !== null) yield warning('sync-set-trouble', leader, `The leader ${leader} says: ${trouble}.`)
  for (const { address, state } of missing) {
    yield warning('member-missing', address, `The member ${address} ${ABSENCES.get(state)}; ${left}.`)
  }
  for (const server of servers) {
    const info = answerOf(server)
    const { where } = server
    if (info?.quorum_replaced_backup)
      yield warning('backup-replaced', where, replacedBackup(where, info.quorum_replaced_backup))
    if (info?.quorum_state !== 'follower' || info.loading === '1') continue
    if (info.quorum_trouble)
      yield warning('sync-set-trouble', where, `${where} says: ${info.quorum_trouble}.`)
    else if (info.quorum_intact === '0') {
      yield warning('not-intact', where, `${where} does not count in elections until it has caught up.`)
    }
  }
}
