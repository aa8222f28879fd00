/**
 * `holdfast members relocate`: all servers have new addresses, so no member finds the others.
 * It refuses wherever the data of a named server might be the wrong one to discard.
 */

import { infosOf } from '../../../shared/health/observation.ts'
import { isDown } from '../../../shared/health/report.ts'
import { IF_GONE } from '../../../shared/replication/remedies.ts'
import { byLatestData, summarizeSyncSet } from '../../../shared/replication/sync-set-summary.ts'
import type { Info } from '../../core/connect/info.ts'
import { readCertainTarget } from '../../core/connect/target.ts'
import {
  answers,
  contactAt,
  isSameProcess,
  type Server,
  serves,
  type Watch,
} from '../../core/deployment/model.ts'
import { question } from '../../core/deployment/question.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { addressText, parseAddress, SERVER_PORT } from '../../core/io/address.ts'
import { runJob } from '../../core/operation/command.ts'
import type { JobFlags } from '../../core/operation/flags.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { Refusal } from '../../core/operation/refusal.ts'
import { print } from '../../core/output/output.ts'
import { activeSite } from '../../core/sites/refusal.ts'
import { appointment, byMostData, refuseUnfitSentinels, relocation, serving } from './appoint.ts'

interface RelocateFlags extends JobFlags {
  readonly servers: string
  readonly primary?: string
}

interface Moved extends Server {
  readonly info: Info
}

export async function relocate(argument: string | undefined, flags: RelocateFlags): Promise<void> {
  const target = readCertainTarget(argument, flags, 'sentinel')
  await runJob('members relocate', target, { ...flags, quiet: true }, op => relocateTo(op, flags))
}

async function relocateTo(op: Operation, flags: RelocateFlags): Promise<void> {
  const { watch } = await activeSite(op, 'A relocation')
  await refuseUnfitSentinels(op, watch)
  const servers = await Promise.all(flags.servers.split(',').map(text => movedTo(op, watch, text)))
  const namedAs = ({ info }: Server): Moved | undefined =>
    servers.find(each => each.info.runId === info!.runId)
  const twin = servers.find(one => namedAs(one) !== one)
  if (twin !== undefined) throw new Refusal(`${twin.where} is named twice`)
  const feeds = servers.filter(({ info }) => info.role === 'primary').map(({ info }) => info.replicationId)
  const fed = servers.find(({ info }) => info.link?.isUp && !feeds.includes(info.replicationId))
  if (fed !== undefined) throw new Refusal(`the primary of ${fed.where} is not among the servers`)
  const left = watch.servers.find(server => answers(server) && !namedAs(server))
  if (left !== undefined) throw new Refusal(`${left.where} still answers, and is not among the servers`)
  if (!answers(watch.servers[0]!) && !isDown(watch.newest.primary))
    throw new Refusal(`the primary ${watch.servers[0]!.where} answers the sentinels`)
  const wanted = flags.primary === undefined ? null : addressText(parseAddress(flags.primary, SERVER_PORT))
  const primary = choose(servers, wanted)
  const forgets = servers.length >= watch.servers.length
  await op.perform([...appointment(op, watch, primary, servers), ...relocation(op, watch, primary, forgets)])
  const set = summarizeSyncSet(infosOf({ servers }))
  if (
    set !== null &&
    set.leader === null &&
    set.members.filter(m => m.state === 'intact').length < set.needed
  ) {
    const what = `The sentinels ${op.dryRun ? 'would ' : ''}name ${primary.where}`
    throw new Mistake(
      `${what}, but too few servers have their data to elect it. Name the others too. ${IF_GONE}`,
    )
  }
  if (op.dryRun) return
  const gaveUp = (lack: string): string => `${primary.where} was made the primary, but ${lack}`
  const leader = await op.until(() => serving(op, named => isSameProcess(named, primary)), { gaveUp })
  print(
    `The primary of ${watch.name} is ${primary.where}${serves(leader) ? ', and it takes writes again' : ''}.`,
  )
}

async function movedTo(op: Operation, { sentinels }: Watch, text: string): Promise<Moved> {
  const server = await question(op.connections, contactAt('server', parseAddress(text, SERVER_PORT)))
  const { where, answer, info } = server
  if (info === null) throw answer
  if (info.isSentinel || info.isCluster) throw new Refusal(`${where} is a sentinel or a node of a cluster`)
  if (info.isLoading) throw new Refusal(`${where} is still loading its data`)
  const clients = String(await attempt(op.ask(server, 'CLIENT', 'LIST')))
  const watchers = [...clients.matchAll(/ name=sentinel-(\w{8})-cmd /g)].map(([, id]) => id)
  if (watchers.length > 0 && !watchers.some(id => sentinels.some(own => own.memberId?.startsWith(id!))))
    throw new Refusal(`other sentinels watch ${where}`)
  return { ...server, info }
}

/** A member of a sync set catches up before it leads, so any of them will do. */
function choose(servers: readonly Moved[], wanted: string | null): Moved {
  const holders = byLatestData(
    servers.map(server => ({ address: server.where, info: server.info.raw, server })),
  )
  const leader = holders.find(({ server }) => server.info.quorum?.isLeader)
  const fit = holders.length > 0 ? holders.map(({ server }) => server) : servers
  if (wanted !== null) {
    const chosen = fit.find(({ where }) => where === wanted)
    if (chosen === undefined) throw new Refusal(`${wanted} is not among the servers, or lacks their sync set`)
    return chosen
  }
  const most = servers.toSorted((a, b) => byMostData(a.info, b.info))[0]!
  const writable = servers.filter(({ info }) => info.role === 'primary' && info.keys > 0)
  const chosen = (leader ?? holders[0])?.server ?? writable[0] ?? most
  const isAhead = holders.length === 0 && most.info.keys > chosen.info.keys
  const rival = isAhead
    ? most
    : writable.find(each => each !== chosen && !holders.some(h => h.server === each))
  if (rival === undefined) return chosen
  const what = `${chosen.where} and ${rival.where} have different data, and that of one would be discarded`
  throw new Mistake(`${what}. Nothing was changed; choose with --primary.`)
}
