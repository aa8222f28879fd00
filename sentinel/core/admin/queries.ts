/*
 * The read-only replies of SENTINEL and INFO, as plain values. Names and order of fields are those of Redis 7
 * (INFO's sentinel_total_tilt is newer).
 */
import { upperCase } from '../../../shared/bytes/ascii.ts'
import { partnerOf } from '../../../shared/replication/briefing.ts'
import { BUSY_SHOWN_MS } from '../../../shared/replication/hello.ts'
import { strangersOf, unlistedOf } from '../deployment/strangers.ts'
import type { Answer } from '../events.ts'
import { namesPrimary } from '../site/role.ts'
import { announced, currentAddress, majorityOf, nameOf, sentinelCount } from '../state.ts'
import type { Instance, Master, SentinelState } from '../types.ts'
import { globText } from './glob-text.ts'
import { DEBUG_PERIODS, globalParameters } from './settings.ts'

export const NO_SUCH_MASTER: Answer = { error: 'ERR No such master with that name' }

export function masters(state: SentinelState, now: number): Answer {
  return [...state.masters.values()].map(master => ({ fields: fieldsOf(state, master, master.primary, now) }))
}

export function master(state: SentinelState, name: string, now: number): Answer {
  const found = state.masters.get(name)
  return found === undefined ? NO_SUCH_MASTER : { fields: fieldsOf(state, found, found.primary, now) }
}

/** Replicas with `replica-announced no` count everywhere but are not listed here. */
export function replicas(state: SentinelState, name: string, now: number): Answer {
  const found = state.masters.get(name)
  if (found === undefined) return NO_SUCH_MASTER
  const shown = [...found.replicas.values()].filter(inst => inst.replicaAnnounced)
  return shown.map(inst => ({ fields: fieldsOf(state, found, inst, now) }))
}

export function sentinels(state: SentinelState, name: string, now: number): Answer {
  const found = state.masters.get(name)
  if (found === undefined) return NO_SUCH_MASTER
  return [...found.sentinels.values()].map(inst => ({ fields: fieldsOf(state, found, inst, now) }))
}

/** [ip, port], or null for an unknown name, and while a passive site knows no primary. */
export function masterAddress(state: SentinelState, name: string): Answer {
  const found = state.masters.get(name)
  if (found === undefined || !namesPrimary(state, found)) return null
  const { host, port } = currentAddress(found)
  return [announced(state, host), String(port)]
}

/** ROLE of a sentinel. */
export function role(state: SentinelState): Answer {
  return ['sentinel', [...state.masters.keys()]]
}

interface QuorumCheck {
  usable: number
  voters: number
  quorumReachable: boolean
  majorityReachable: boolean
}

export function checkQuorum(found: Master): QuorumCheck {
  let usable = found.isUnlisted ? 0 : 1
  for (const peer of found.sentinels.values()) if (!peer.sdown) usable++
  const voters = sentinelCount(found)
  const majorityReachable = usable >= majorityOf(voters)
  return { usable, voters, quorumReachable: usable >= found.quorum, majorityReachable }
}

/** SENTINEL CKQUORUM. */
export function ckquorum(state: SentinelState, name: string): Answer {
  const found = state.masters.get(name)
  if (found === undefined) return NO_SUCH_MASTER
  const { usable, quorumReachable, majorityReachable } = checkQuorum(found)
  if (quorumReachable && majorityReachable) {
    return { status: `OK ${usable} usable Sentinels. Quorum and failover authorization can be reached` }
  }
  const reasons: string[] = []
  if (!quorumReachable) {
    reasons.push('Not enough available Sentinels to reach the specified quorum for this master')
  }
  if (!majorityReachable) {
    reasons.push('Not enough available Sentinels to reach the majority and authorize a failover')
  }
  return { error: `NOQUORUM ${usable} usable Sentinels. ${reasons.join('. ')}` }
}

/**
 * SENTINEL INFO-CACHE: [name, [[age in ms, INFO text] of the primary and each replica], ...]; the age is null
 * before the first INFO.
 */
export function infoCache(state: SentinelState, names: readonly string[], now: number): Answer {
  const wanted = [...state.masters.values()].filter(each => names.includes(each.name))
  return wanted.flatMap(found => {
    const servers = [found.primary, ...found.replicas.values()]
    const entries = servers.map(
      (inst): Answer => [
        inst.infoRefresh === 0 ? 0 : now - inst.infoRefresh,
        inst.info === '' ? null : inst.info,
      ],
    )
    return [found.name, entries]
  })
}

/** SENTINEL PENDING-SCRIPTS. */
export function pendingScripts(state: SentinelState, now: number): Answer {
  return state.scripts.map(job => {
    const argv = [job.path, ...job.args]
    const timing: Answer[] = job.running
      ? ['run-time', String(now - job.startedAt)]
      : ['run-delay', String(Math.max(0, job.notBefore - now))]
    const flags = job.running ? 'running' : 'scheduled'
    return [
      'argv',
      argv,
      'flags',
      flags,
      'pid',
      String(job.pid),
      ...timing,
      'retry-num',
      String(job.attempts),
    ]
  })
}

/** SENTINEL DEBUG without arguments. */
export function debugParameters(state: SentinelState): Answer {
  return {
    fields: DEBUG_PERIODS.flatMap(([name, field]) => [upperCase(name), String(state.periods[field])]),
  }
}

/**
 * SENTINEL CONFIG GET: the parameters that match each pattern, in the order of the patterns, each parameter
 * once.
 */
export function configGet(state: SentinelState, patterns: readonly string[]): Answer {
  const known = globalParameters(state)
  const wanted = new Set(patterns.flatMap(pattern => known.filter(([name]) => globText(pattern, name, true))))
  return { fields: [...wanted].flat() }
}

/** Whether all necessary links are up: if a server refuses the subscription, a password is missing. */
function isLinked({ command, kind, pubsub }: Instance): boolean {
  return command.connected && (kind === 'sentinel' || pubsub.connected)
}

function flagsOf(state: SentinelState, found: Master, inst: Instance): string {
  const failing = inst.kind === 'master' && found.failoverState !== 'none'
  const flags: [string, boolean][] = [
    ['s_down', inst.sdown || (inst === found.primary && !namesPrimary(state, found))],
    ['o_down', inst.kind === 'master' && found.odown],
    [inst.kind, true],
    ['disconnected', !isLinked(inst)],
    ['master_down', inst.kind === 'sentinel' && inst.masterDown],
    ['failover_in_progress', failing],
    ['promoted', inst === found.promoted],
    ['reconf_sent', inst.reconf === 'sent'],
    ['reconf_inprog', inst.reconf === 'inprog'],
    ['reconf_done', inst.reconf === 'done'],
    ['force_failover', failing && found.failoverForced],
    ['coordinated_failover', failing && found.handover !== 'no'],
    ['script_kill_sent', inst.scriptKillSent],
  ]
  return flags.flatMap(([name, set]) => (set ? [name] : [])).join(',')
}

/** Name, value, name, value, ... of one peer, as in SENTINEL MASTER, REPLICAS and SENTINELS. */
export function fieldsOf(state: SentinelState, found: Master, inst: Instance, now: number): string[] {
  // Some clients (redis-py, node-redis) take the primary from here. Redis names the old one until the end of
  // the failover, which still accepts writes there; ours is a replica from the promotion on.
  const { host, port, runId, machine, zone } =
    inst === found.primary && !inst.sdown ? currentAddress(found) : inst
  const fields: [string, string | number][] = [
    ['name', nameOf(state, inst)],
    ['ip', announced(state, host)],
    ['port', port],
    ['runid', runId],
    ['flags', flagsOf(state, found, inst)],
    ['link-pending-commands', inst.pending],
    ['link-refcount', 1],
  ]
  if (inst.kind === 'master' && found.failoverState !== 'none')
    fields.push(['failover-state', found.failoverState])
  fields.push(
    ['last-ping-sent', inst.actPingTime === 0 ? 0 : now - inst.actPingTime],
    ['last-ok-ping-reply', now - inst.lastAvailTime],
    ['last-ping-reply', now - inst.lastPongTime],
  )
  if (inst.sdown) fields.push(['s-down-time', now - inst.sdownSince])
  else if (inst.slowUntil > Math.max(inst.lastAvailTime, now - BUSY_SHOWN_MS)) fields.push(['busy', 1])
  if (inst.kind === 'master' && found.odown) fields.push(['o-down-time', now - found.odownSince])
  fields.push(['down-after-milliseconds', found.downAfter])
  if (inst.kind === 'sentinel') fields.push(...sentinelFields(inst, now))
  else {
    fields.push(
      ['info-refresh', inst.infoRefresh === 0 ? 0 : now - inst.infoRefresh],
      ['role-reported', inst.roleReported],
      ['role-reported-time', now - inst.roleReportedTime],
    )
    fields.push(...(inst.kind === 'master' ? masterFields(state, found, now) : replicaFields(inst)))
  }
  if (machine !== '') fields.push(['machine', machine])
  if (zone !== '') fields.push(['zone', zone])
  const words: string[] = []
  for (const [name, value] of fields)
    words.push(name, typeof value === 'number' ? String(Math.round(value)) : value)
  return words
}

function masterFields(state: SentinelState, found: Master, now: number): [string, string | number][] {
  const fields: [string, string | number][] = [
    ['config-epoch', found.configEpoch],
    ['num-slaves', found.replicas.size],
    ['num-other-sentinels', found.sentinels.size],
    ['quorum', found.quorum],
    ['failover-timeout', found.failoverTimeout],
    ['parallel-syncs', found.parallelSyncs],
  ]
  // Our own fields are omitted at their defaults, because clients may compare the list with Redis's.
  if (found.deploymentId !== '') fields.push(['deployment-id', found.deploymentId])
  if (found.site !== null) {
    const { role, record } = found.site
    const partner = partnerOf(record, found.deploymentId)
    fields.push(['site-role', role], ['site-epoch', record.epoch])
    if (partner !== undefined) fields.push(['site-partner', partner.id])
  }
  if (found.isUnlisted) fields.push(['unlisted', 1])
  const strangers = strangersOf(state, found, now)
  if (strangers.length > 0) fields.push(['strangers', strangers.join()])
  const unlisted = unlistedOf(state, found, now)
  if (unlisted.length > 0) fields.push(['unlisted-sentinels', unlisted.join()])
  if (!found.fastDetection) fields.push(['fast-detection', 'no'])
  if (!found.rebootGuard) fields.push(['reboot-guard', 'no'])
  if (found.rebootBehindSince !== 0) fields.push(['reboot-behind-time', now - found.rebootBehindSince])
  if (found.notificationScript !== null) fields.push(['notification-script', found.notificationScript])
  if (found.clientReconfigScript !== null) fields.push(['client-reconfig-script', found.clientReconfigScript])
  return fields
}

function replicaFields(inst: Instance): [string, string | number][] {
  return [
    ['master-link-down-time', inst.masterLinkDownMs],
    ['master-link-status', inst.masterLinkUp ? 'ok' : 'err'],
    ['master-host', inst.masterHost === '' ? '?' : inst.masterHost],
    ['master-port', inst.masterPort],
    ['slave-priority', inst.priority],
    ['slave-repl-offset', inst.replOffset],
    ['replica-announced', inst.replicaAnnounced ? 1 : 0],
  ]
}

function sentinelFields(inst: Instance, now: number): [string, string | number][] {
  return [
    ['last-hello-message', now - inst.lastHelloReceived],
    ['voted-leader', inst.votedLeader],
    ['voted-leader-epoch', inst.votedEpoch],
  ]
}
