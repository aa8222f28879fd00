/**
 * `holdfast failover --accept-loss`: makes the server with the latest data the primary of a sync set that can
 * elect none. It refuses whenever waiting would lose less.
 */
import {
  byLatestData,
  type ServerInfo,
  summarizeSyncSet,
} from '../../../shared/replication/sync-set-summary.ts'
import { Mistake } from '../../mistake.ts'
import { Session } from '../connect/session.ts'
import type { Target } from '../connect/target.ts'
import { sentence } from '../failure.ts'
import { warn } from '../output.ts'
import { reportOf, type ServerRow } from '../status/report.ts'
import { answerOf, infosOf, isSameServer } from '../status/survey.ts'
import { awaitLook, surveyOne } from './deployment.ts'

interface Choice {
  /** host:port */
  readonly where: string
  /** What may be lost, in sentences. */
  readonly losses: readonly string[]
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
  const refusal = (why: string) => new Mistake(`${why}, so nothing was changed.`)
  if (set === null || ranked.length === 0) throw refusal(`No server of ${name} that answers has a sync set`)
  if (set.leader !== null) throw refusal(`${set.leader} leads the sync set, and there is no loss to accept`)
  const named = (wanted: string) => set.members.filter(({ state }) => state === wanted).map(m => m.address)
  const unseen = rows.find(({ state }) => state === 'unknown')
  if (unseen) throw refusal(`${unseen.address} answers others but not this tool, and may have later data`)
  const loading = ranked.find(({ info }) => info!.loading === '1')
  if (loading) throw refusal(`${loading.address} is still loading its data`)
  if (named('intact').length >= set.needed) {
    throw refusal(`${named('intact').join(', ')} are intact, and elect a leader if they reach each other`)
  }
  const chosen = wanted === null ? ranked[0]! : servers.find(({ address }) => address === wanted)
  if (chosen?.info?.quorum_state === undefined) throw refusal(`${wanted} is down or has quorum writes off`)
  const position = ({ info }: typeof chosen) =>
    `generation ${info!.quorum_generation}, epoch ${info!.quorum_data_epoch}, ` +
    `offset ${info!.master_repl_offset}`
  const losses = [`Going on with the data of ${chosen.address} (${position(chosen)}).`]
  if (position(chosen) !== position(ranked[0]!)) {
    losses.push(`${ranked[0]!.address} has later data (${position(ranked[0]!)}), which is discarded.`)
  }
  if (named('not-intact').length > 0) {
    losses.push(`Acknowledged writes that ${named('not-intact').join(', ')} did not keep may be lost.`)
  }
  if (named('down').length > 0) {
    losses.push(`Writes that only ${named('down').join(', ')} had are lost, also if they come back.`)
  }
  return { where: chosen.address, losses }
}

/** Returns the new primary when the sentinels name it. */
export async function acceptLoss(target: Target, wanted: string | null, seconds: number): Promise<string> {
  const survey = await surveyOne(target)
  const { name, primary, replicas } = reportOf(survey)
  const { where, losses } = chooseSurvivor(name, infosOf(survey), [primary, ...replicas], wanted)
  const { address } = survey.servers.find(server => server.where === where)!
  await Session.with(address, 'server', target, session => session.ask('QUORUM', 'ACCEPT-LOSS'))
  for (const line of losses) warn(line)
  const obstacle = await awaitLook(
    () => surveyOne(target),
    seconds,
    ({ servers, sentinels, newest }) => {
      if (servers[0]!.where !== where) return `the sentinels still name ${servers[0]!.where}`
      const info = answerOf(servers[0]!)
      if (info?.quorum_state !== 'leader') return `it does not lead: ${info?.quorum_trouble ?? 'it is down'}`
      const behind = sentinels.find(each => !isSameServer((answerOf(each) ?? newest).primary, newest.primary))
      return behind === undefined ? null : `the sentinel ${behind.where} names another primary`
    },
  )
  if (obstacle !== null) throw new Mistake(sentence(`${where} has accepted the loss, but ${obstacle}`))
  return where
}
