/** What is wrong with quorum writes, and what to do about it. */

import { IF_GONE, lossOfPower } from '../replication/remedies.ts'
import { byLatestData, type SyncSetSummary, unrecoverable } from '../replication/sync-set-summary.ts'
import { isBlank } from './listing.ts'
import { answerOf, infosOf, type Observation } from './observation.ts'
import { acceptingWith } from './own-conditions.ts'
import { runsUnseen } from './process.ts'
import { type Problems, problem } from './verdict.ts'
import { shellWord } from './words.ts'

/** Why a member confirms no writes, by its state. */
const ABSENCES = new Map([
  ['down', 'does not answer the leader'],
  ['syncing', 'is catching up'],
  ['left', 'has left the sync set or lost its state, and the leader has not dropped it yet'],
])

/** For a server that has started from the RDB file at `path`, and got the data of its sync set instead. */
export function replacedBackup(server: string, path: string): string {
  return (
    `${server} has started from a backup, but got the data of the other members instead. To give it to ` +
    `all, run "holdfast restore ${shellWord(path)} --replace". Removing that file ends this warning.`
  )
}

/** @param accept the command that accepts a loss */
export function* ofQuorumWrites(
  { servers }: Pick<Observation, 'servers'>,
  set: SyncSetSummary | null,
  accept = 'holdfast failover --accept-loss',
): Problems {
  if (set === null) return
  const { state, trouble, members, needed } = set
  const { where } = servers[0]!
  const primary = answerOf(servers[0]!)
  const named = (wanted: string) => members.filter(each => each.state === wanted).map(each => each.address)
  // A server that refuses to be asked may be the leader.
  if (state !== 'serving' && servers.some(({ answer }) => answer instanceof Error && runsUnseen(answer)))
    return
  // No sync set comes before the record, whose lack is a condition of its own.
  if (set.generation === 0 && isBlank(primary)) return
  if (state === 'serving') yield* whileServing(servers, set)
  else if (state === 'pending') {
    yield problem('sync-set-pending', where, `Writes are asynchronous until there is a sync set: ${trouble}.`)
  } else if (state === 'forming') {
    const facts = `Writes are refused until there is a sync set: ${trouble}.`
    yield problem('sync-set-forming', where, facts, { remedy: '' })
  } else if (primary?.role === 'master' && primary.quorum_state === undefined && !isBlank(primary)) {
    const what = `The primary ${where} has quorum writes off, but other servers have a sync set`
    const holders = servers.filter(server => Number(answerOf(server)?.quorum_generation) > 0)
    const commands = holders.map(server => `"holdfast cli ${server.where} quorum leave"`)
    const remedy = `If the primary has the right data, run ${commands.join(' and ')}.`
    yield problem('stale-sync-set', where, `${what}, and do not follow it.`, { remedy })
  } else if (servers.some(server => answerOf(server)?.deployment_cache === '1')) {
    const facts = 'Writes have stopped, because the sync set has no leader.'
    const remedy = 'This cache goes on by itself when most of its servers run, empty if need be.'
    yield problem('no-leader', null, facts, { remedy })
  } else if (state === 'halted') {
    const facts = `Writes have stopped: ${named('not-intact').join(', ')} may have lost confirmed writes.`
    const lacksSet = (address: string): boolean =>
      servers.some(each => each.where === address && !Number(answerOf(each)?.quorum_generation))
    const blanks = named('not-intact').filter(lacksSet)
    const first = `Restart ${blanks.join(', ')} with the former data directory. Only if that is gone, `
    const infos = infosOf({ servers })
    const awaited = unrecoverable(byLatestData(infos)[0]!, infos).map(({ address }) => address)
    const isAway = (address: string): boolean => [...named('down'), ...named('loading')].includes(address)
    const wait = `The servers go on by themselves when ${awaited.join(', ')} is back. Only if it is gone, `
    const remedy = (blanks.length > 0 ? first : awaited.every(isAway) ? wait : '') + acceptingWith(accept)
    yield problem('possible-loss', null, facts, { remedy })
  } else {
    const down = named('down')
    const lacking = down.length > 0 && named('intact').length + named('loading').length < needed
    // A member whose address another server has taken may be any of the silent ones.
    const hasMoved = servers.some(server => answerOf(server) && down.includes(server.where))
    const silent = hasMoved ? servers.filter(server => !answerOf(server)).map(each => each.where) : down
    const remedy = lacking
      ? `Start ${silent.join(', ')}, or wait if they are busy: that loses nothing. ${IF_GONE}`
      : ''
    const why = trouble === null ? '' : `: ${trouble}`
    yield problem('no-leader', null, `Writes have stopped, because the sync set has no leader${why}.`, {
      remedy,
    })
  }
}

function* whileServing(servers: Observation['servers'], set: SyncSetSummary): Problems {
  const { members, needed, leader, lostSince, trouble } = set
  const missing = members.filter(({ state }) => ABSENCES.has(state))
  const left = `${members.length - missing.length} of ${members.length} confirm writes, and ${needed} must`
  if (trouble !== null)
    yield problem('sync-set-trouble', leader, `The leader ${leader} says: ${trouble}.`, { remedy: '' })
  if (lostSince !== undefined) yield problem('writes-lost', leader, lossOfPower(lostSince))
  for (const { address, state } of missing) {
    yield problem('member-missing', address, `The member ${address} ${ABSENCES.get(state)}; ${left}.`)
  }
  for (const server of servers) {
    const info = answerOf(server)
    const { where } = server
    if (info?.quorum_replaced_backup)
      yield problem('backup-replaced', where, replacedBackup(where, info.quorum_replaced_backup), {
        remedy: '',
      })
    if (info?.quorum_state !== 'follower' || info.loading === '1') continue
    if (info.quorum_trouble)
      yield problem('sync-set-trouble', where, `${where} says: ${info.quorum_trouble}.`, { remedy: '' })
    else if (info.quorum_intact === '0')
      yield problem('not-intact', where, `${where} does not count in elections.`)
  }
}
