/**
 * `holdfast relocate`: all servers have new addresses, so neither they nor the sentinels find each other.
 * It refuses wherever the data of a named server might be the wrong one to discard.
 */

import { answerOf } from '../../shared/health/observation.ts'
import { isDown } from '../../shared/health/report.ts'
import { IF_GONE } from '../../shared/replication/remedies.ts'
import { byLatestData, summarizeSyncSet } from '../../shared/replication/sync-set-summary.ts'
import { Mistake } from '../mistake.ts'
import { expectOwnPrimary } from '../site/refusal.ts'
import { appointAmong, byMostData, refuseUnfitSentinels, tellSentinels } from './appoint.ts'
import { addressText, parseAddress, SERVER_PORT } from './connect/address.ts'
import { type Fields, isSentinel, keyCount } from './connect/fields.ts'
import { Session } from './connect/session.ts'
import { readCertainTarget, type Target } from './connect/target.ts'
import { attempt, exitCodes, sentence } from './failure.ts'
import type { TargetFlags } from './flags.ts'
import { print } from './output.ts'
import { awaitLook, obstacleToServing, surveyOne } from './quorum/deployment.ts'
import type { Asked } from './status/survey.ts'

interface RelocateFlags extends TargetFlags {
  readonly servers: string
  readonly primary?: string
  /** Seconds. */
  readonly wait: number
}

interface Server extends Asked<Fields> {
  readonly answer: Fields
}

const refusal = (why: string) => new Mistake(`${why}, so nothing was changed.`)

export async function relocate(argument: string | undefined, flags: RelocateFlags): Promise<number> {
  const given = readCertainTarget(argument, flags, 'sentinel')
  const survey = await surveyOne(given)
  expectOwnPrimary(survey.newest.primary['site-role'], 'A relocation')
  const target = { ...given, name: survey.name }
  await refuseUnfitSentinels(survey, target)
  const ids = await Promise.all(
    survey.sentinels
      .filter(answerOf)
      .map(({ address }) =>
        Session.with(address, 'sentinel', target, each => each.ask<string>('SENTINEL', 'MYID')),
      ),
  )
  const servers = await Promise.all(flags.servers.split(',').map(text => question(text, ids, target)))
  const isNamed = ({ run_id }: Fields): boolean => servers.some(({ answer }) => answer.run_id === run_id)
  const twin = servers.find(one => servers.find(({ answer }) => answer.run_id === one.answer.run_id) !== one)
  if (twin !== undefined) throw refusal(`${twin.where} is named twice`)
  const feeds = servers
    .filter(({ answer }) => answer.role === 'master')
    .map(({ answer }) => answer.master_replid)
  const fed = servers.find(
    ({ answer }) => answer.master_link_status === 'up' && !feeds.includes(answer.master_replid),
  )
  if (fed !== undefined) throw refusal(`The primary of ${fed.where} is not among the servers`)
  const left = survey.servers.find(server => answerOf(server) !== null && !isNamed(answerOf(server)!))
  if (left !== undefined) throw refusal(`${left.where} still answers, and is not among the servers`)
  if (answerOf(survey.servers[0]!) === null && !isDown(survey.newest.primary))
    throw refusal(`The primary ${survey.servers[0]!.where} answers the sentinels`)
  const wanted = flags.primary === undefined ? null : addressText(parseAddress(flags.primary, SERVER_PORT))
  const primary = choose(servers, wanted)
  await appointAmong(servers, primary, survey, target)
  await tellSentinels(primary, survey, target, servers.length >= survey.servers.length)
  const set = summarizeSyncSet(servers.map(({ where, answer }) => ({ address: where, info: answer })))
  if (
    set !== null &&
    set.leader === null &&
    set.members.filter(m => m.state === 'intact').length < set.needed
  ) {
    const what = `The sentinels name ${primary.where}, but too few servers have their data to elect it`
    throw new Mistake(`${what}. Name the others too. ${IF_GONE}`)
  }
  const obstacle = await awaitLook(
    () => surveyOne(target),
    flags.wait,
    now => obstacleToServing(now, answerOf(now.servers[0]!)?.run_id === primary.answer.run_id),
  )
  if (obstacle !== null) throw new Mistake(sentence(`${primary.where} was made the primary, but ${obstacle}`))
  print(`The primary of ${survey.name} is ${primary.where}, and it takes writes again.`)
  return exitCodes.ok
}

/** @param ours the IDs of the sentinels */
function question(text: string, ours: readonly string[], target: Target): Promise<Server> {
  const address = parseAddress(text, SERVER_PORT)
  return Session.with(address, 'server', target, async session => {
    const { where } = session
    const answer = await session.info()
    if (isSentinel(answer) || answer.cluster_enabled === '1')
      throw refusal(`${where} is a sentinel or a node of a cluster`)
    if (answer.loading === '1') throw refusal(`${where} is still loading its data`)
    const clients = String(await attempt(session.ask('CLIENT', 'LIST')))
    const watchers = [...clients.matchAll(/ name=sentinel-(\w{8})-cmd /g)].map(([, id]) => id)
    if (watchers.length > 0 && !watchers.some(id => ours.some(own => own.startsWith(id!))))
      throw refusal(`Other sentinels watch ${where}`)
    return { address, where, answer }
  })
}

/** A member of a sync set catches up before it leads, so any of them will do. */
function choose(servers: readonly Server[], wanted: string | null): Server {
  const holders = byLatestData(
    servers.map(server => ({ address: server.where, info: server.answer, server })),
  )
  const leader = holders.find(({ info }) => info.quorum_state === 'leader')
  const fit = holders.length > 0 ? holders.map(({ server }) => server) : servers
  if (wanted !== null) {
    const chosen = fit.find(({ where }) => where === wanted)
    if (chosen === undefined) throw refusal(`${wanted} is not among the servers, or lacks their sync set`)
    return chosen
  }
  const most = servers.toSorted((a, b) => byMostData(a.answer, b.answer))[0]!
  const writable = servers.filter(({ answer }) => answer.role === 'master' && keyCount(answer) > 0)
  const chosen = (leader ?? holders[0])?.server ?? writable[0] ?? most
  const isAhead = holders.length === 0 && keyCount(most.answer) > keyCount(chosen.answer)
  const rival = isAhead
    ? most
    : writable.find(each => each !== chosen && !holders.some(h => h.server === each))
  if (rival === undefined) return chosen
  const what = `${chosen.where} and ${rival.where} have different data, and that of one would be discarded`
  throw new Mistake(`${what}. Nothing was changed; choose with --primary.`)
}
