/**
 * `holdfast failover --accept-loss`: makes the server with the latest data the primary, where neither a sync
 * set nor the sentinels can choose one. It refuses whenever waiting would lose less.
 */

import { infosOf, unknownPrimary } from '../../../shared/health/observation.ts'
import { isUnseen, reportOf, type ServerRow } from '../../../shared/health/report.ts'
import {
  byLatestData,
  type ServerInfo,
  summarizeSyncSet,
} from '../../../shared/replication/sync-set-summary.ts'
import { type Info, readInfo } from '../../core/connect/info.ts'
import type { Questioner } from '../../core/connect/questioner.ts'
import { answers, generationOf, isAt, type Server, type Watch } from '../../core/deployment/model.ts'
import { attempt } from '../../core/errors/failure.ts'
import { addressText } from '../../core/io/address.ts'
import { refuseWithoutConfig, replicate } from '../../core/operation/directives.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { Refusal, silenceOf } from '../../core/operation/refusal.ts'
import { count } from '../../core/output/output.ts'
import { type ActiveSite, activeSite } from '../../core/sites/refusal.ts'
import { found } from '../members/found.ts'
import { survivorsIn } from '../members/founders.ts'
import { appointment, byMostData, refuseUnfitSentinels, relocation, serving } from './appoint.ts'

interface Choice {
  /** host:port */
  readonly where: string
  /** What may be lost, in sentences. */
  readonly losses: readonly string[]
}

/** @throws Mistake if a server runs whose data cannot be judged */
export function refuseUnseen(rows: readonly ServerRow[]): void {
  const unseen = rows.find(isUnseen)
  if (unseen) throw new Refusal(`${unseen.address} answers others but not this tool, and may have later data`)
  const loading = rows.find(({ state }) => state === 'loading')
  if (loading) throw new Refusal(`${loading.address} is still loading its data`)
}

/**
 * @param servers the primary comes first
 * @param wanted the user's choice, as the sentinels name it
 * @throws Mistake if no loss has to be accepted
 */
export function chooseSurvivor(
  name: string,
  servers: readonly ServerInfo[],
  rows: readonly ServerRow[],
  wanted: string | null,
): Choice {
  const set = summarizeSyncSet(servers)
  const ranked = byLatestData(servers)
  if (set === null || ranked.length === 0)
    throw new Refusal(`no server of ${name} that answers has a sync set`)
  if (set.leader !== null)
    throw new Refusal(`${set.leader} leads the sync set, and there is no loss to accept`)
  const named = (wanted: string) => set.members.filter(({ state }) => state === wanted).map(m => m.address)
  refuseUnseen(rows)
  if (named('intact').length >= set.needed) {
    throw new Refusal(`${named('intact').join(', ')} are intact, and elect a leader if they reach each other`)
  }
  const chosen = wanted === null ? ranked[0]! : servers.find(({ address }) => address === wanted)
  const [info, latest] = [readInfo(chosen?.info ?? {}), readInfo(ranked[0]!.info!)]
  if (chosen === undefined || info.quorum === null)
    throw new Refusal(`${wanted} is down or has quorum writes off`)
  const position = ({ quorum, offset }: Info): string =>
    `generation ${quorum!.generation}, epoch ${quorum!.dataEpoch}, offset ${offset}`
  const losses = [`Going on with the data of ${chosen.address} (${position(info)}).`]
  if (position(info) !== position(latest))
    losses.push(`${ranked[0]!.address} has later data (${position(latest)}), which is discarded.`)
  if (info.withholdsData) {
    losses.push(
      `Its files are damaged, which leaves ${count(info.keys, 'key')}. If there are backups, ` +
        '"holdfast restore --at <a time before the stop> --replace" brings back the rest.',
    )
  }
  if (named('not-intact').length > 0) {
    losses.push(`Acknowledged writes that ${named('not-intact').join(', ')} did not keep may be lost.`)
  }
  if (named('down').length > 0) {
    losses.push(`Writes that only ${named('down').join(', ')} had are lost, also if they come back.`)
  }
  return { where: chosen.address, losses }
}

/**
 * A replica that an intact majority would elect, if the primary is gone and nobody has asked one to stand:
 * for lack of sentinels, or because all have the priority 0.
 * @param servers the primary comes first
 */
export function electableIn(servers: readonly ServerInfo[]): string | undefined {
  const [set, holders] = [summarizeSyncSet(servers), byLatestData(servers)]
  const intact = set?.members.filter(({ state }) => state === 'intact') ?? []
  if (set === null || intact.length < set.needed || holders.includes(servers[0]!)) return
  return holders.find(({ info }) => readInfo(info!).role !== 'primary')?.address
}

/** Returns the new primary when the sentinels name it. The losses are warnings. */
export async function acceptLoss(op: Operation, wanted: string | null = null): Promise<string> {
  const site = await activeSite(op, 'A failover')
  const { watch } = site
  const hasSet = byLatestData(infosOf(watch)).length > 0
  if (!hasSet && (await foundAgain(op, site, wanted))) return (await op.site()).primary!.where
  const survivor = await (hasSet ? continueSet : promoteLast)(op, watch, wanted)
  if (op.dryRun) return site.primary.where
  const ended = Math.max(...watch.servers.map(generationOf))
  // A sentinel's order may cross ours. Whoever leads the new generation has that server's data.
  const isWanted = (named: Server): boolean =>
    isAt(named, survivor) || (hasSet && generationOf(named) > ended)
  const gaveUp = (lack: string): string => `${survivor.where} has accepted the loss, but ${lack}`
  const look = async (): Promise<Server | string> => {
    if (!hasSet) await goOnAlone(await op.connections.session(survivor))
    return serving(op, isWanted)
  }
  return (await op.until(look, { gaveUp })).where
}

/** A primary that waits for the voters of its record founds a sync set without them. */
export async function goOnAlone(primary: Questioner): Promise<void> {
  if ((await primary.info('quorum')).quorum?.state === 'forming')
    await primary.errorOf('QUORUM', 'ACCEPT-LOSS')
}

/** Only where no server that answers has anything, not even the record; returns whether that is so. */
async function foundAgain(op: Operation, site: ActiveSite, wanted: string | null): Promise<boolean> {
  const { name, record, watch } = site
  const infos = watch.servers.flatMap(({ info }) => info ?? [])
  if (infos.length === 0 || infos.some(info => info.deploymentId === undefined || info.hasRecord))
    return false
  if (record === null) {
    if (infos.some(info => info.deploymentState === 'unrecorded')) return false
    throw new Refusal(`${name} is not founded (see "holdfast members found --help")`)
  }
  const { primary, replicas } = reportOf(watch)
  refuseUnseen([primary, ...replicas])
  const survivors = survivorsIn(site, wanted)
  const gone = record.members.filter(each => !survivors.members.includes(each)).map(addressText)
  await found(op, { id: record.id, ...survivors, acceptLoss: true })
  op.warn(`Founding ${name} again, without the data that it had. "holdfast restore" loads a backup.`)
  if (gone.length > 0) op.warn(`After that these are no members, and must stay off: ${gone.join(', ')}.`)
  return true
}

async function continueSet(op: Operation, watch: Watch, wanted: string | null): Promise<Server> {
  const { name, primary, replicas, quorum } = reportOf(watch)
  const electable = electableIn(infosOf(watch))
  const { where, losses } = electable
    ? { where: wanted ?? electable, losses: ['A majority is intact and elects a primary: nothing is lost.'] }
    : chooseSurvivor(name, infosOf(watch), [primary, ...replicas], wanted)
  const survivor = watch.servers.find(server => server.where === where)!
  if (!answers(survivor)) throw new Refusal(silenceOf(survivor))
  const take = async (): Promise<void> => {
    await (electable ? replicate(op, survivor, null) : op.ask(survivor, 'QUORUM', 'ACCEPT-LOSS'))
    // Too few sentinels cannot agree on it by themselves.
    if (!quorum.reachable) for (const step of relocation(op, watch, survivor)) await attempt(step.take())
  }
  await op.perform([{ what: `Make ${where} the primary.`, take }])
  for (const line of losses) op.warn(line)
  return survivor
}

/** Where no server that answers has a sync set. */
async function promoteLast(op: Operation, watch: Watch, wanted: string | null): Promise<Server> {
  const { name, primary, replicas } = reportOf(watch)
  const named = watch.servers[0]!.info
  const isWiped = ['unfounded', 'outsider'].includes(named?.deploymentState ?? '')
  if (named?.role === 'primary' && named.quorum?.state !== 'forming' && !isWiped)
    throw new Refusal(`${primary.address} is the primary of ${name}, and there is no loss to accept`)
  refuseUnseen([primary, ...replicas])
  const real = unknownPrimary(watch)
  if (real !== undefined) throw new Refusal(`the servers follow ${real} (see "holdfast status")`)
  const ranked = watch.servers.filter(answers).sort((a, b) => byMostData(a.info!, b.info!))
  const chosen = wanted === null ? ranked[0] : ranked.find(({ where }) => where === wanted)
  if (chosen === undefined)
    throw new Refusal(wanted === null ? `no server of ${name} answers` : `${wanted} is down`)
  const isNamed = chosen === watch.servers[0]
  if (!isNamed) await refuseUnfitSentinels(op, watch)
  if (chosen.info!.hasDiverged) await refuseWithoutConfig(op, chosen, 'replica-promote-diverged yes')
  const steps = [...appointment(op, watch, chosen, ranked), ...(isNamed ? [] : relocation(op, watch, chosen))]
  if (op.dryRun) await op.perform(steps)
  else await evenIfDiverged(await op.connections.session(chosen), chosen.info!, () => op.perform(steps))
  const keys = count(chosen.info!.keys, 'key')
  op.warn(`Going on with the data of ${chosen.where} (${keys}). Writes that it had not received are lost.`)
  return chosen
}

/** Runs `promote`, for which a replica that has failed to apply a command needs leave. */
export async function evenIfDiverged(server: Questioner, info: Info, promote: () => Promise<unknown>) {
  if (!info.hasDiverged) return void (await promote())
  const allow = (value: string) => server.ask('CONFIG', 'SET', 'replica-promote-diverged', value)
  await allow('yes')
  await promote().finally(() => allow('no'))
}
