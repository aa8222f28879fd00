/** What is wrong with quorum writes, and what to do about it. */
import type { SyncSetSummary } from '../../../shared/replication/sync-set-summary.ts'
import { Refused } from '../failure.ts'
import { critical, type Problems, warning } from './problem.ts'
import { answerOf, type Survey } from './survey.ts'

/** Why a member confirms no writes, by its state. */
const ABSENCES = new Map([
  ['down', 'does not answer the leader'],
  ['syncing', 'is catching up'],
  ['left', 'has left the sync set or lost its state, and the leader has not dropped it yet'],
])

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
  if (state === 'serving') yield* whileServing(servers, set)
  else if (state === 'pending') {
    yield warning('sync-set-pending', where, `Writes are asynchronous until there is a sync set: ${trouble}.`)
  } else if (state === 'forming') {
    yield critical('sync-set-forming', where, `Writes are refused until there is a sync set: ${trouble}.`)
  } else if (primary?.role === 'master' && primary.quorum_state === undefined) {
    const what = `The primary ${where} has quorum writes off, but other servers have a sync set`
    const remedy = 'If the primary has the right data, send them QUORUM LEAVE'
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
    if (info?.quorum_state !== 'follower' || info.loading === '1') continue
    if (info.quorum_trouble)
      yield warning('sync-set-trouble', where, `${where} says: ${info.quorum_trouble}.`)
    else if (info.quorum_intact === '0') {
      yield warning('not-intact', where, `${where} does not count in elections until it has caught up.`)
    }
  }
}
