/**
 * `holdfast failover --accept-loss`: makes the server with the latest data the primary, where neither a sync
 * set nor the sentinels can choose one. It refuses whenever waiting would lose less.
 */

import { answerOf, infosOf, unknownPrimary } from '../../../shared/health/observation.ts'
import { isUnseen, reportOf, type ServerRow } from '../../../shared/health/report.ts'
import { disputeIn } from '../../../shared/health/sync-set.ts'
import {
  byLatestData,
  provisionalLeader,
  type ServerInfo,
  summarizeSyncSet,
} from '../../../shared/replication/sync-set-summary.ts'
import { found } from '../../members/found.ts'
import { survivorsIn } from '../../members/founders.ts'
import { look } from '../../members/look.ts'
import { venueOf } from '../../members/real-venue.ts'
import { Mistake } from '../../mistake.ts'
import { appointAmong, byMostData, refuseUnfitSentinels, tellSentinels } from '../appoint.ts'
import { addressText } from '../connect/address.ts'
import { type Fields, keyCount } from '../connect/fields.ts'
import type { Questioner } from '../connect/questioner.ts'
import { Session } from '../connect/session.ts'
import type { Target } from '../connect/target.ts'
import { attempt, sentence } from '../failure.ts'
import { count, warn } from '../output.ts'
import type { Asked, Survey } from '../status/survey.ts'
import { awaitLook, obstacleToServing, surveyOne } from './deployment.ts'
import { foundWith } from './found.ts'

interface Choice {
  /** host:port */
  readonly where: string
  /** What may be lost, in sentences. */
  readonly losses: readonly string[]
}

const refusal = (why: string) => new Mistake(`${why}, so nothing was changed.`)

/** @throws Mistake if a server runs whose data cannot be judged */
export function refuseUnseen(rows: readonly ServerRow[]): void {
  const unseen = rows.find(isUnseen)
  if (unseen) throw refusal(`${unseen.address} answers others but not this tool, and may have later data`)
  const loading = rows.find(({ state }) => state === 'loading')
  if (loading) throw refusal(`${loading.address} is still loading its data`)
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
  if (set === null || ranked.length === 0) throw refusal(`No server of ${name} that answers has a sync set`)
  const dispute = disputeIn(servers)
  if (dispute !== null && wanted === null) throw new Mistake(`${dispute} Nothing was changed.`)
  if (dispute !== null) {
    if (!ranked.some(({ address }) => address === wanted))
      throw refusal(`${wanted} is down or has no sync set`)
    return {
      where: wanted!,
      losses: [`Going on with the data of ${wanted}. That of the other sync set is lost.`],
    }
  }
  if (set.leader !== null) throw refusal(`${set.leader} leads the sync set, and there is no loss to accept`)
  const named = (wanted: string) => set.members.filter(({ state }) => state === wanted).map(m => m.address)
  refuseUnseen(rows)
  const founder = provisionalLeader(ranked)
  if (named('intact').length >= set.needed && founder === undefined) {
    throw refusal(`${named('intact').join(', ')} are intact, and elect a leader if they reach each other`)
  }
  const chosen = wanted === null ? (founder ?? ranked[0]!) : servers.find(({ address }) => address === wanted)
  if (chosen?.info?.quorum_state === undefined) throw refusal(`${wanted} is down or has quorum writes off`)
  const position = ({ info }: typeof chosen) =>
    `generation ${info!.quorum_generation}, epoch ${info!.quorum_data_epoch}, ` +
    `offset ${info!.master_repl_offset}`
  const losses = [`Going on with the data of ${chosen.address} (${position(chosen)}).`]
  if (position(chosen) !== position(ranked[0]!)) {
    losses.push(`${ranked[0]!.address} has later data (${position(ranked[0]!)}), which is discarded.`)
  }
  if (chosen.info.damage_withholds_data === '1') {
    losses.push(
      `Its files are damaged, which leaves ${count(keyCount(chosen.info), 'key')}. If there are backups, ` +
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
  const set = summarizeSyncSet(servers)
  if (disputeIn(servers) !== null) return undefined
  const intact = set?.members.filter(({ state }) => state === 'intact') ?? []
  if (set === null || intact.length < set.needed || Number(servers[0]!.info?.quorum_generation) > 0) return
  return byLatestData(servers).find(({ info }) => info!.role !== 'master')?.address
}

/** Returns the new primary when the sentinels name it. */
export async function acceptLoss(
  target: Target,
  wanted: string | null,
  seconds: number,
  tellLoss: (line: string) => void = warn,
): Promise<string> {
  const survey = await surveyOne(target)
  const hasSet = byLatestData(infosOf(survey)).length > 0
  const founder = hasSet ? null : await foundAgain(survey, target, wanted, seconds)
  if (founder !== null) return founder
  const { address, where } = await (hasSet ? continueSet : promoteLast)(survey, target, wanted, tellLoss)
  const generationOf = (server: Asked<Fields>): number => Number(answerOf(server)?.quorum_generation ?? 0)
  const ended = Math.max(...survey.servers.map(generationOf))
  let primary = where
  // A sentinel's order may cross ours. Whoever leads the new generation has that server's data.
  const isWanted = ({ servers: [named] }: Survey): boolean => {
    primary = named!.where
    return primary === where || (hasSet && generationOf(named!) > ended)
  }
  const untilServing = (urge = async () => {}) =>
    awaitLook(
      () => urge().then(() => surveyOne(target)),
      seconds,
      now => obstacleToServing(now, isWanted(now)),
    )
  const obstacle = await Session.with(address, 'server', target, async session =>
    (await session.info('quorum')).quorum_state === 'forming' && !hasSet
      ? foundWith(session, survey.servers.filter(answerOf).length, untilServing)
      : untilServing(),
  )
  if (obstacle !== null) throw new Mistake(sentence(`${where} has accepted the loss, but ${obstacle}`))
  return primary
}

/** Where no server that answers has anything, not even the record. Returns the primary; elsewhere null. */
async function foundAgain(
  survey: Survey,
  target: Target,
  wanted: string | null,
  seconds: number,
): Promise<string | null> {
  const infos = survey.servers.map(answerOf).filter(info => info !== null)
  if (infos.length === 0 || infos.some(info => info.deployment_id === undefined || info.deployment_record))
    return null
  const venue = { ...(await venueOf(target, seconds)), tell: warn }
  const now = await look(venue)
  if (now.record === null) {
    if (infos.some(info => info.deployment_state === 'unrecorded')) return null
    throw refusal(`${survey.name} is not founded (see "holdfast members found --help")`)
  }
  const { primary, replicas } = reportOf(survey)
  refuseUnseen([primary, ...replicas])
  const survivors = survivorsIn(now, wanted)
  const gone = now.record.members.filter(each => !survivors.members.includes(each)).map(addressText)
  await found(venue, { id: now.record.id, ...survivors, acceptLoss: true })
  warn(`${survey.name} is founded again, without the data that it had. "holdfast restore" loads a backup.`)
  if (gone.length > 0) warn(`These are no members any longer, and must stay off: ${gone.join(', ')}.`)
  return (await surveyOne(target)).servers[0]!.where
}

async function continueSet(
  survey: Survey,
  target: Target,
  wanted: string | null,
  tellLoss: (line: string) => void,
): Promise<Asked<Fields>> {
  const { name, primary, replicas, quorum } = reportOf(survey)
  const electable = electableIn(infosOf(survey))
  const { where, losses } =
    electable === undefined
      ? chooseSurvivor(name, infosOf(survey), [primary, ...replicas], wanted)
      : {
          where: wanted ?? electable,
          losses: ['A majority is intact and elects a primary: nothing is lost.'],
        }
  const words = electable === undefined ? ['QUORUM', 'ACCEPT-LOSS'] : ['REPLICAOF', 'NO', 'ONE']
  const survivor = survey.servers.find(server => server.where === where)!
  await Session.with(survivor.address, 'server', target, session => session.ask(...words))
  for (const line of losses) tellLoss(line)
  // Too few sentinels cannot agree on it by themselves.
  if (!quorum.reachable) await attempt(tellSentinels(survivor, survey, target))
  return survivor
}

/** Where no server that answers has a sync set. */
async function promoteLast(survey: Survey, target: Target, wanted: string | null): Promise<Asked<Fields>> {
  const { name, primary, replicas } = reportOf(survey)
  const named = answerOf(survey.servers[0]!)
  const isWiped = ['unfounded', 'outsider'].includes(named?.deployment_state ?? '')
  if (named?.role === 'master' && named.quorum_state !== 'forming' && !isWiped)
    throw refusal(`${primary.address} is the primary of ${name}, and there is no loss to accept`)
  refuseUnseen([primary, ...replicas])
  const real = unknownPrimary(survey)
  if (real !== undefined) throw refusal(`The servers follow ${real} (see "holdfast status")`)
  const ranked = survey.servers.filter(answerOf).sort((a, b) => byMostData(answerOf(a)!, answerOf(b)!))
  const chosen = wanted === null ? ranked[0] : ranked.find(({ where }) => where === wanted)
  if (chosen === undefined)
    throw refusal(wanted === null ? `No server of ${name} answers` : `${wanted} is down`)
  const isNamed = chosen === survey.servers[0]
  if (!isNamed) await refuseUnfitSentinels(survey, target)
  await Session.with(chosen.address, 'server', target, session =>
    evenIfDiverged(session, answerOf(chosen)!, () => appointAmong(ranked, chosen, survey, target)),
  )
  if (!isNamed) await tellSentinels(chosen, survey, target)
  const keys = count(keyCount(answerOf(chosen)!), 'key')
  warn(`Going on with the data of ${chosen.where} (${keys}). Writes that it had not received are lost.`)
  return chosen
}

/** Runs `promote`, for which a replica that has failed to apply a command needs leave. */
export async function evenIfDiverged(server: Questioner, info: Fields, promote: () => Promise<unknown>) {
  if (info.master_diverged !== '1') return void (await promote())
  const allow = (value: string) => server.ask('CONFIG', 'SET', 'replica-promote-diverged', value)
  await allow('yes')
  await promote().finally(() => allow('no'))
}
