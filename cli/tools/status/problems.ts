/** What is wrong with a deployment. */
import { RELOCATE, relocateTo } from '../../../shared/replication/remedies.ts'
import { Mistake } from '../../mistake.ts'
import { addressText } from '../connect/address.ts'
import { addressIn, type Fields, hasFlag, isOurs } from '../connect/fields.ts'
import { count, size } from '../output.ts'
import { backupProblems, unevenBackups } from './backups.ts'
import { critical, criticalFirst, type LagLimits, type Problem, type Problems, warning } from './problem.ts'
import { ofQuorumWrites } from './quorum-problems.ts'
import { isDown, type ReplicaRow, type Report, rowAt } from './report.ts'
import { type Asked, answerOf, isSameServer, type Survey, unknownPrimary } from './survey.ts'

/** The critical ones come first. */
export function problemsOf(survey: Survey, report: Report, limits: LagLimits): Problem[] {
  const [primary, ...replicas] = survey.servers
  return criticalFirst([
    ...ofQuorumWrites(survey, report.quorumWrites),
    ...ofPrimary(survey, report),
    ...replicas.flatMap((replica, at) => [...ofReplica(replica, report.replicas[at]!, primary!, limits)]),
    ...survey.servers.flatMap(server => [...ofServer(server, server === primary ? critical : warning)]),
    ...ofSentinels(survey, report),
  ])
}

/** What ends the lack of a primary, if the sentinels will not; with a space before it. */
function remedyOf(survey: Survey, { replicas, quorum, quorumWrites }: Report): string {
  const { servers } = survey
  const real = unknownPrimary(survey)
  const known = servers.filter(answerOf).map(({ where }) => where)
  if (real !== undefined) return ` If ${real} is the primary, run "holdfast ${relocateTo(real, known)}".`
  if (!servers.some(answerOf))
    return ` No server answers. Start them; if they have new addresses, run "holdfast ${RELOCATE}".`
  // A sync set without a majority has a problem of its own.
  const intact = quorumWrites?.members.filter(({ state }) => state === 'intact').length ?? 0
  const hasSet = (quorumWrites?.generation ?? 0) > 0
  if (hasSet && quorumWrites!.leader === null && intact < quorumWrites!.needed) return ''
  const lastResort = 'start it with its data; if that is impossible, run "holdfast failover --accept-loss".'
  if (!quorum.reachable && replicas.some(({ promotable }) => promotable))
    return ' Too few sentinels are left to replace it. Start them, or run "holdfast failover".'
  return ` If no replica takes over, ${lastResort}`
}

function* ofPrimary(survey: Survey, report: Report): Problems {
  const { servers, sentinels } = survey
  const { primary, replicas } = report
  const remedy = remedyOf(survey, report)
  const { where, answer } = servers[0]!
  const views = sentinels.map(answerOf).filter(view => view !== null)
  const seeing = (flag: string) => views.filter(view => hasFlag(view.primary, flag)).length
  if (answer instanceof Mistake) {
    if (primary.state === 'unknown') yield warning('unreachable', where, answer.message)
    else yield critical('primary-down', where, `The primary is down. ${answer.message}${remedy}`)
    if (primary.state === 'unknown' && seeing('s_down') > 0) {
      const who = `${seeing('s_down')} of ${views.length} sentinels`
      yield critical(
        'primary-down',
        where,
        `${who} count the primary ${where} as down; check their auth-pass.`,
      )
    }
  } else if (primary.role === 'replica') {
    const follows = `${answer.master_host}:${answer.master_port}`
    yield critical(
      'primary-is-replica',
      where,
      `The sentinels name ${where}, but it is a replica of ${follows}.${remedy}`,
    )
  } else if (seeing('s_down') + seeing('disconnected') > 0) {
    const who = `${Math.max(seeing('s_down'), seeing('disconnected'))} of ${views.length} sentinels`
    const unled = !['leader', 'pending', undefined].includes(answer.quorum_state)
    const text = unled ? `has no quorum, so ${who} count it as down` : `answers here, but not to ${who}`
    yield warning('primary-suspected', where, `The primary ${where} ${text}.`)
  }
  if (seeing('failover_in_progress') > 0) yield warning('failover', null, 'A failover is in progress.')
  if (!replicas.some(({ promotable }) => promotable)) {
    const why = replicas.length === 0 ? 'The sentinels know no replica' : 'No replica can be promoted'
    yield critical('nobody-promotable', null, `${why}, so a failover would fail.`)
  }
}

export function* ofReplica(
  { where, answer: info }: Asked<Fields>,
  row: ReplicaRow,
  primary: Asked<Fields>,
  { maxLag, maxLagBytes }: LagLimits,
): Problems {
  const replica = `The replica ${where}`
  const ofPrimary = answerOf(primary)
  if (info instanceof Mistake) {
    if (row.state === 'down') yield warning('replica-down', where, `${replica} is down. ${info.message}`)
    else yield warning('unreachable', where, info.message)
    if (row.link === 'down') yield warning('link-down', where, `${replica} has no link to its primary.`)
  } else if (row.role === 'primary') {
    // Of the members of a sync set, only the leader takes writes.
    if (ofPrimary?.role === 'master' && !(Number(info.quorum_generation) > 0)) {
      yield critical('two-primaries', where, `Both ${primary.where} and ${where} are primaries.`)
    } else
      yield warning('wrong-primary', where, `${where} is a primary, but the sentinels name ${primary.where}.`)
  } else if (info.master_diverged === '1') {
    const what = `could not apply the command ${info.master_diverged_command} of its primary`
    yield critical('replica-diverged', where, `${replica} ${what}, and its data differs.`)
  } else if (info.master_sync_refused === '1') {
    yield warning('sync-refused', where, `${replica} could not load its primary's data; its log says why.`)
  } else if (row.link === 'syncing') yield warning('syncing', where, `${replica} is in a full sync.`)
  else if (row.link === 'down') {
    const why = info.master_link_waits_for_disk === '1' ? ', because its disk refuses writes' : ''
    yield warning(
      'link-down',
      where,
      `${replica} has no link to ${info.master_host}:${info.master_port}${why}.`,
    )
  } else if (ofPrimary !== null && info.master_replid !== ofPrimary.master_replid) {
    const follows = `${info.master_host}:${info.master_port}`
    yield warning('wrong-primary', where, `${replica} follows ${follows}, not ${primary.where}.`)
  }
  if (!(info instanceof Mistake) && ofPrimary !== null && isOurs(info) && isOurs(ofPrimary))
    yield* unevenBackups(where, info, ofPrimary)
  // Redis and Valkey go on after such an error, and acknowledge what they have not applied.
  const failed = info instanceof Mistake || isOurs(info) ? 0 : Number(info.unexpected_error_replies)
  if (failed > 0) {
    const what = `has failed to apply ${count(failed, 'command')} of a primary or an append only file`
    const remedy = 'its log names them, and CONFIG RESETSTAT clears the count'
    yield warning('replica-errors', where, `${replica} ${what}, so its data may differ; ${remedy}.`)
  }
  if ((row.lagSeconds ?? 0) > maxLag) {
    yield warning('lag', where, `${replica} has acknowledged nothing for ${row.lagSeconds} s.`)
  } else if ((row.lagBytes ?? 0) > maxLagBytes) {
    yield warning('lag', where, `${replica} is ${size(row.lagBytes!)} behind.`)
  }
}

/** @param problem how bad it is on this server */
export function* ofServer({ where, answer: info }: Asked<Fields>, problem: typeof critical): Problems {
  if (info instanceof Mistake) return
  const cli = (command: string) => `"holdfast cli ${where} ${command}"`
  const fails = (field: string) => info[field] !== undefined && info[field] !== 'ok'
  if (info.loading === '1') yield problem('loading', where, `${where} is loading its data.`)
  if (fails('rdb_last_bgsave_status'))
    yield problem(
      'save-failed',
      where,
      `The last save of ${where} failed. Repair its disk, and run ${cli('bgsave')}.`,
    )
  if (fails('aof_last_write_status')) {
    yield problem(
      'aof-failed',
      where,
      `${where} cannot write its append only file, until its disk is repaired.`,
    )
  }
  if (fails('aof_last_bgrewrite_status')) {
    yield warning('aof-failed', where, `The last rewrite of the append only file of ${where} failed.`)
  }
  if (info.role !== 'master') return
  yield* backupProblems(where, info)
  const limit = Number(info.maxmemory)
  if (limit > 0 && Number(info.used_memory) > limit && info.maxmemory_policy === 'noeviction') {
    const remedy = `Delete keys, or run ${cli('config set maxmemory <more>')}`
    yield problem('out-of-memory', where, `${where} is above its maxmemory of ${size(limit)}. ${remedy}.`)
  }
  if (info.min_slaves_good_slaves === '0') {
    const remedy = `Start a replica, or run ${cli('config set min-replicas-to-write 0')}`
    yield problem(
      'too-few-replicas',
      where,
      `${where} refuses writes because of min-replicas-to-write. ${remedy}.`,
    )
  }
}

function* ofSentinels({ sentinels, newest }: Survey, report: Report): Problems {
  const { usable, known, needed, reachable } = report.quorum
  if (!reachable) {
    const have = `${usable} of ${known} sentinels are usable, and a failover needs ${needed}`
    yield critical('no-quorum', null, `There is no quorum: ${have}.`)
  }
  for (const { address, state } of report.replicas) {
    if (state !== 'up' || !isDown(rowAt(newest.replicas, address) ?? {})) continue
    yield warning(
      'replica-suspected',
      address,
      `The replica ${address} answers here, but not to the sentinels.`,
    )
  }
  const answering = sentinels.filter(sentinel => answerOf(sentinel) !== null).length
  for (const [at, { where, answer: view }] of sentinels.entries()) {
    const sentinel = `The sentinel ${where}`
    const { state } = report.sentinels[at]!
    if (view instanceof Mistake) {
      if (state === 'down') yield warning('sentinel-down', where, `${sentinel} is down. ${view.message}`)
      else yield warning('unreachable', where, view.message)
      continue
    }
    if (state === 'tilt') yield warning('tilt', where, `${sentinel} is in TILT mode, and does not act.`)
    if (!isSameServer(view.primary, newest.primary)) {
      const names = `${addressText(addressIn(view.primary))} as the primary, not ${report.primary.address}`
      yield critical('sentinels-disagree', where, `${sentinel} names ${names}.`)
    } else if (view.primary.quorum !== newest.primary.quorum) {
      const has = `a quorum of ${view.primary.quorum}, another one of ${newest.primary.quorum}`
      yield warning('quorums-differ', where, `${sentinel} has ${has}.`)
    }
    const peers = view.sentinels.filter(peer => !hasFlag(peer, 's_down')).length
    if (peers < answering - 1) {
      yield warning('sentinel-cut-off', where, `${sentinel} sees ${peers} of the ${answering - 1} others.`)
    }
  }
}
