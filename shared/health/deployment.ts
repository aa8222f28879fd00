/** The verdict on a deployment with sentinels: what its processes report, and what only an observer sees. */

import { authorityOf } from '../replication/authority.ts'
import { IF_GONE, RELOCATE, relocateTo } from '../replication/remedies.ts'
import { hasOwnPrimary } from '../replication/sites.ts'
import { BY_REPAIR } from '../replication/verification.ts'
import { storeIn } from './backups.ts'
import { ofWaitingSentinel, withoutBystanders } from './bystanders.ts'
import { describeSkew, skewBetween } from './clocks.ts'
import { type Fields, hasFlag, isOurs } from './fields.ts'
import { isBlank, isUnlisted, recordIn } from './listing.ts'
import {
  ofFounding,
  ofHosts,
  ofProxies,
  ofProxyLogins,
  ofProxyReports,
  ofResilience,
  ofStrangers,
  ofUnlisted,
} from './membership.ts'
import {
  answerOf,
  type Heard,
  isSameServer,
  LAG_LIMITS,
  type LagLimits,
  type Observation,
  unknownPrimary,
  whereIn,
} from './observation.ts'
import { ofLongCommand, ofProcess, ofSilence, reports, withStops } from './process.ts'
import { isDown, type ReplicaRow, type Report, reportOf, rowAt } from './report.ts'
import { deploymentRoster, loginOf, type Outlook, outlookOf } from './roster.ts'
import { loweringQuorum, ofSinglePoints } from './single-points.ts'
import { isPassive, oncePerSite, ownServers } from './site.ts'
import { ofQuorumWrites } from './sync-set.ts'
import { ofUpgrade } from './upgrade.ts'
import { type Problems, problem, stopsWrites, type Verdict, verdictOf } from './verdict.ts'
import { count, size } from './words.ts'

/** Why sentinels count a primary as down although it answers, by its authority. */
const NOT_SERVING = new Map([
  ['unconfirmed', 'has no quorum'],
  ['fenced', 'must not serve its data'],
])

const FORGET =
  'A sentinel that is gone for good still counts, until the others get SENTINEL RESET, half a minute apart.'

const ROTATE = 'If it has missed a rotation, repeat "holdfast rotate-password --finish".'

/** While the first holds, the remedies of the others would mislead. */
const HIDES = new Map([
  ['possible-loss', ['failover']],
  ['not-founded', ['not-admitted']],
  // The processes learn of the new primary one after the other.
  ['failover', ['primary-is-replica', 'wrong-primary', 'sentinels-disagree']],
])

export function deploymentVerdict(all: Observation, limits: LagLimits = LAG_LIMITS): Verdict & Outlook {
  const seen = withoutBystanders(all)
  const waiting = ofWaitingSentinel(seen)
  if (waiting !== null) return { ...verdictOf([waiting]), takesWrites: false, members: [], resilience: null }
  const report = reportOf(seen)
  const record = recordIn(seen)
  const roster = deploymentRoster(seen, report)
  const [primary, ...replicas] = seen.servers
  const isActive = !isPassive(seen)
  const lowering = loweringQuorum(report, roster)
  // Causes come before their effects.
  const found = [
    ...ownServers(seen).flatMap(server => [...ofProcess(server, server === primary)]),
    ...(isActive ? ofFounding(seen.servers, record) : []),
    ...ofStrangers(seen),
    ...ofUnlisted(roster, seen, record),
    ...(isActive
      ? [...ofPrimary(seen, report), ...ofQuorumWrites(seen, report.quorumWrites), ...ofFailover(report)]
      : []),
    ...replicas.flatMap((replica, at) => [...ofReplica(replica, report.replicas[at]!, primary!, limits)]),
    ...ofSentinels(seen, report, lowering),
  ]
  const problems = oncePerSite(isActive ? withStops(primary!, found) : found)
  const missesSentinel = report.quorum.usable < report.quorum.known && !seen.newest.record
  problems.push(
    ...ofProxies(roster, !problems.some(stopsWrites)),
    ...ofProxyReports(seen),
    ...ofProxyLogins(seen),
    ...ofResilience(roster, missesSentinel ? FORGET : ''),
    ...ofSinglePoints(roster, { sentinels: lowering }),
    ...ofUpgrade(seen, report, roster),
  )
  problems.unshift(...ofHosts(roster, problems))
  const hidden = problems.flatMap(({ code }) => HIDES.get(code) ?? [])
  return {
    ...verdictOf(problems.filter(({ code }) => !hidden.includes(code))),
    ...outlookOf(roster),
    ...loginOf(seen.servers),
    ...(report.site && { site: report.site }),
  }
}

/** What ends the lack of a primary, if the sentinels will not. */
function remedyOf(seen: Observation, { replicas, quorum, quorumWrites }: Report): string {
  const { servers } = seen
  const real = unknownPrimary(seen)
  const known = servers.filter(answerOf).map(({ where }) => where)
  if (real !== undefined) return `If ${real} is the primary, run "holdfast ${relocateTo(real, known)}".`
  if (!servers.some(answerOf))
    return `No server answers. Start or restart them; if they have moved, run "holdfast ${RELOCATE}".`
  // A sync set without a majority has a problem of its own.
  const intact = quorumWrites?.members.filter(({ state }) => state === 'intact').length ?? 0
  const hasSet = (quorumWrites?.generation ?? 0) > 0
  if (hasSet && quorumWrites!.leader === null && intact < quorumWrites!.needed) return ''
  if (!quorum.reachable && replicas.some(({ promotable }) => promotable))
    return 'Too few sentinels are left to replace it. Start them, or run "holdfast failover".'
  return `If no replica takes over, start the missing servers with their data. ${IF_GONE}`
}

function* ofPrimary(seen: Observation, report: Report): Problems {
  const { servers, sentinels } = seen
  const { primary } = report
  const remedy = remedyOf(seen, report)
  const { where, answer } = servers[0]!
  const views = sentinels.map(answerOf).filter(view => view !== null)
  const seeing = (flag: string) => views.filter(view => hasFlag(view.primary, flag)).length
  // A sentinel's page has only its own view.
  const some = (n: number): string =>
    `${n}${views.length < report.quorum.known ? ' or more' : ''} of ${report.quorum.known} sentinels`
  if (primary.state === 'busy') yield ofLongCommand(where, true)
  else if (answer instanceof Error && primary.state === 'down') {
    yield problem('primary-down', where, `The primary is down. ${answer.message}`, { remedy })
  } else if (answer instanceof Error) {
    const silence = ofSilence(where, answer, true)
    yield silence
    if (silence.code === 'unreachable' && seeing('s_down') > 0) {
      const facts = `${some(seeing('s_down'))} count the primary ${where} as down.`
      yield problem('primary-down', where, facts, { remedy: 'Check their auth-pass.' })
    }
  } else if (primary.role === 'replica') {
    const follows = `${answer.master_host}:${answer.master_port}`
    const facts = `The sentinels name ${where}, but it is a replica of ${follows}.`
    yield problem('primary-is-replica', where, facts, { remedy })
  } else if (seeing('s_down') + seeing('disconnected') > 0 && !isBlank(answer)) {
    const who = some(Math.max(seeing('s_down'), seeing('disconnected')))
    const cause = NOT_SERVING.get(authorityOf(answer).state)
    const text = cause ? `${cause}, so ${who} count it as down` : `answers here, but not to ${who}`
    yield problem('primary-suspected', where, `The primary ${where} ${text}.`, cause ? { remedy: '' } : {})
  }
  // A sync set may elect its leader before the sentinels follow.
  const { leader = null, state } = report.quorumWrites ?? {}
  const isReplaced = primary.role === 'replica' && state === 'serving' && leader !== null
  if (seeing('failover_in_progress') > 0 || (isReplaced && report.quorum.reachable))
    yield problem('failover', null, 'A failover is in progress.')
}

function* ofFailover({ replicas }: Report): Problems {
  if (replicas.some(({ promotable }) => promotable)) return
  const why = replicas.length === 0 ? 'The sentinels know no replica' : 'No replica can be promoted'
  yield problem('nobody-promotable', null, `${why}, so a failover would fail.`)
}

export function* ofReplica(
  { where, answer: info }: Heard<Fields>,
  row: ReplicaRow,
  primary: Heard<Fields>,
  { maxLag, maxLagBytes }: LagLimits,
): Problems {
  const replica = `The replica ${where}`
  const ofPrimary = answerOf(primary)
  if (row.state === 'busy') yield ofLongCommand(where, false)
  else if (info instanceof Error) {
    if (row.state === 'down') yield problem('replica-down', where, `${replica} is down. ${info.message}`)
    else yield ofSilence(where, info, false)
    if (row.link === 'down') yield problem('link-down', where, `${replica} has no link to its primary.`)
  } else {
    yield* ofLink(where, info, row, primary)
    const skew = skewBetween(info, ofPrimary)
    if (skew !== 0) yield problem('clock-skew', where, describeSkew(where, primary.where, skew))
    const [own, wanted] = [info, ofPrimary].map(each => storeIn(each?.backup_location) ?? 'none')
    if (
      ofPrimary !== null &&
      isOurs(info) &&
      isOurs(ofPrimary) &&
      own !== wanted &&
      hasOwnPrimary(info.site_role)
    )
      yield problem('backup-differs', where, `backup-to is ${own} on ${where}, and ${wanted} on its primary.`)
    // Redis and Valkey go on after such an error, and acknowledge what they have not applied.
    const failed = isOurs(info) ? 0 : Number(info.unexpected_error_replies)
    if (failed > 0) {
      const what = `has failed to apply ${count(failed, 'command')} of a primary or an append only file`
      yield problem('replica-errors', where, `${replica} ${what}, so its data may differ.`)
    }
  }
  if ((row.lagSeconds ?? 0) > maxLag) {
    yield problem('lag', where, `${replica} has acknowledged nothing for ${row.lagSeconds} s.`)
  } else if ((row.lagBytes ?? 0) > maxLagBytes) {
    yield problem('lag', where, `${replica} is ${size(row.lagBytes!)} behind.`)
  }
}

export function* ofLink(where: string, info: Fields, row: ReplicaRow, primary: Heard<Fields>): Problems {
  const replica = `The replica ${where}`
  const ofPrimary = answerOf(primary)
  const follows = `${info.master_host}:${info.master_port}`
  if (row.role === 'primary') {
    // Of the members of a sync set, only the leader takes writes.
    if (
      ofPrimary?.role === 'master' &&
      !(Number(info.quorum_generation) > 0) &&
      ![info, ofPrimary].some(isBlank)
    ) {
      yield problem('two-primaries', where, `Both ${primary.where} and ${where} are primaries.`)
    } else {
      const facts = `${where} is a primary, but the sentinels name ${primary.where}.`
      yield problem('wrong-primary', where, facts, { remedy: 'Let the sentinels reach both.' })
    }
  } else if (info.master_diverged === '1' && !reports(info, 'data-withheld')) {
    const command = info.master_diverged_command
    const what =
      command === BY_REPAIR ? 'is being repaired' : `could not apply the command ${command} of its primary`
    yield problem('replica-diverged', where, `${replica} ${what}, and its data differs.`)
  } else if (info.master_sync_refused === '1') {
    yield problem('sync-refused', where, `${replica} could not load its primary's data.`)
  } else if (row.link === 'syncing') yield problem('syncing', where, `${replica} is in a full sync.`)
  else if (row.link === 'down') {
    const why = info.master_link_waits_for_disk === '1' ? ', because its disk refuses writes' : ''
    const error = info.master_link_error ? ` (${info.master_link_error})` : ''
    yield problem('link-down', where, `${replica} has no link to ${follows}${why || error}.`)
  } else if (ofPrimary !== null && info.master_replid !== ofPrimary.master_replid) {
    yield problem('wrong-primary', where, `${replica} follows ${follows}, not ${primary.where}.`)
  }
}

/** @param lowering how to lower a quorum that is higher than need be */
function* ofSentinels(
  { sentinels, newest }: Observation,
  report: Report,
  lowering: string | undefined,
): Problems {
  const { usable, known, needed, reachable } = report.quorum
  if (!reachable) {
    const have = `${usable} of ${known} sentinels are usable, and a failover needs ${needed}`
    yield problem('no-quorum', null, `There is no quorum: ${have}.`, {
      remedy: 2 * usable > known ? lowering : undefined,
    })
  }
  for (const { address, state } of report.replicas) {
    if (state !== 'up' || !isDown(rowAt(newest.replicas, address) ?? {})) continue
    yield problem(
      'replica-suspected',
      address,
      `The replica ${address} answers here, but not to the sentinels.`,
    )
  }
  const answering = sentinels.filter(sentinel => answerOf(sentinel) !== null && !isUnlisted(sentinel)).length
  for (const [at, { where, answer: view }] of sentinels.entries()) {
    const sentinel = `The sentinel ${where}`
    const { state } = report.sentinels[at]!
    if (view instanceof Error) {
      // Another sentinel has taken the same login.
      if (view.message.includes('refused the password'))
        yield problem('unreachable', where, view.message, { remedy: ROTATE })
      else if (state === 'down') yield problem('sentinel-down', where, `${sentinel} is down. ${view.message}`)
      else yield ofSilence(where, view, false)
      continue
    }
    if (isUnlisted(sentinels[at]!)) continue
    yield* ofProcess({ where, answer: view.info }, false)
    if (state === 'tilt') yield problem('tilt', where, `${sentinel} is in TILT mode, and does not act.`)
    if (!isSameServer(view.primary, newest.primary) && hasOwnPrimary(newest.primary['site-role'])) {
      const names = `${whereIn(view.primary)} as the primary, not ${report.primary.address}`
      yield problem('sentinels-disagree', where, `${sentinel} names ${names}.`)
    } else if (view.primary.quorum !== newest.primary.quorum) {
      const has = `a quorum of ${view.primary.quorum}, another one of ${newest.primary.quorum}`
      yield problem('quorums-differ', where, `${sentinel} has ${has}.`)
    }
    const peers = view.sentinels.filter(peer => !hasFlag(peer, 's_down')).length
    if (peers < answering - 1) {
      yield problem('sentinel-cut-off', where, `${sentinel} sees ${peers} of the ${answering - 1} others.`)
    }
  }
}
