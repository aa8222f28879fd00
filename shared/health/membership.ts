/**
 * What is wrong with who belongs to a deployment. Founding is advised only where nobody has a record,
 * because a server that looks new may be the empty replacement of one whose deployment is alive.
 */

import { type DeploymentRecord, votersOf } from '../replication/deployment.ts'
import type { Code } from './conditions.ts'
import type { Fields } from './fields.ts'
import { isBlank, serverEntry } from './listing.ts'
import { answerOf, type Heard, type Observation, whereIn } from './observation.ts'
import { hostIn } from './placement.ts'
import { isHostDown, isWeakened, lossesIn, resilienceOf, whatCanFail } from './resilience.ts'
import { CLIENTS_SHARE } from './resource-conditions.ts'
import { addressesIn, type MemberRow, type Roster } from './roster.ts'
import { type Problem, type Problems, problem, remedyOf } from './verdict.ts'
import { count } from './words.ts'

const command = (...words: string[]): string => `"holdfast members ${words.join(' ')}"`

/** The record does not tell of a change that is half done, and any other command would not finish it. */
const REPEAT = 'If a "holdfast members" command was interrupted, repeat that instead.'

function onHostOf<T extends { readonly address: string }>(address: string, all: readonly T[]): T[] {
  return all.filter(each => hostIn(each.address) === hostIn(address))
}

/** @param servers the primary is the first */
export function* ofFounding(servers: readonly Heard<Fields>[], record: DeploymentRecord | null): Problems {
  const { where } = servers[0]!
  const info = answerOf(servers[0]!)
  if (info?.role !== 'master' || info.loading === '1') return
  const state = info.deployment_state
  // The cluster decides who is a primary, so an asynchronous shard serves without a record.
  const serves = state === 'unrecorded' || (info.cluster_enabled === '1' && info.quorum_mode === 'no')
  if (state !== 'unrecorded' && !isBlank(info)) return
  if (record === null && state !== 'outsider') {
    yield serves
      ? problem('not-recorded', where, `The primary ${where} has a deployment-id, but no record.`)
      : problem(
          'not-founded',
          where,
          `${where} waits for the deployment ${info.deployment_id} to be founded.`,
        )
    return
  }
  const emptied = servers.filter(server => answerOf(server)?.loading === '0')
  const isLost =
    record !== null &&
    !servers.some(server => answerOf(server)?.deployment_record) &&
    votersOf(record).every(voter => emptied.some(server => serverEntry(record, server) === voter))
  const remedy = isLost
    ? 'So do all voters: restart them with their former data directories. Only if those are gone, ' +
      `${command('found', '--accept-loss')} begins anew.`
    : undefined
  yield problem('outsider', where, `The primary ${where} lacks the record of its deployment.`, { remedy })
}

export function* ofStrangers(seen: Observation): Problems {
  const ours = seen.newest.primary['deployment-id']
  const asked = seen.sentinels.filter(
    each => ours && (each.deployment || answerOf(each)?.primary['deployment-id'] || ours) !== ours,
  )
  for (const where of new Set([...addressesIn(seen, 'strangers'), ...asked.map(each => each.where)]))
    yield problem('stranger', where, `${where} belongs to another deployment, and is refused.`)
}

/** Proxies may come and go without an entry, and so may replicas that do not claim to belong. */
export function* ofUnlisted(
  { members }: Roster,
  { servers, newest, newcomers = [] }: Pick<Observation, 'servers'> & Partial<Observation>,
  record: DeploymentRecord | null,
): Problems {
  if (record === null) return
  const claims = ({ kind, address, state }: MemberRow): boolean =>
    kind === 'sentinel'
      ? state === 'up' && Boolean(newest?.record)
      : servers.some(each => each.where === address && answerOf(each)?.deployment_id === record.id)
  const unlisted = [...newcomers, ...members.filter(row => !row.listed && claims(row))]
  // To the commands, a host is one process of each kind.
  const nameOf = (address: string): string => {
    const near = onHostOf(address, [...members, ...newcomers])
    const isHost = ['server', 'sentinel'].every(
      kind => new Set(near.filter(each => each.kind === kind).map(each => each.address)).size === 1,
    )
    return isHost ? hostIn(address) : address
  }
  for (const name of new Set(unlisted.map(({ address }) => nameOf(address)))) {
    const its = unlisted.filter(({ address }) => nameOf(address) === name)
    const who = [...new Set(its.map(({ kind, address }) => `${kind} ${address}`))]
    const [has, is, it] = who.length === 1 ? ['has', 'is', 'it'] : ['have', 'are', 'them']
    const facts = `The ${who.join(' and the ')} ${has} this deployment's ID, but ${is} not in its record.`
    const remedy =
      `If ${name} is new, run ${command('replace', '<old>', name)} or ${command('add', name)}; ` +
      `if it was removed, stop ${it}. ${REPEAT}`
    yield problem('not-a-member', its[0]!.address, facts, { remedy })
  }
}

/** Whom the proxies report to. */
type Observers = 'sentinels' | 'nodes'

const FORGETTING: Record<Observers, string> = {
  sentinels: 'If it is gone for good, the sentinels will forget it.',
  nodes: 'The nodes forget one that stops in good order, or whose host has left the cluster.',
}

/** @param takesWrites without a primary no proxy is ready, which is no fault of theirs */
export function* ofProxies({ members }: Roster, takesWrites: boolean, by: Observers = 'sentinels'): Problems {
  const proxies = members.filter(({ kind }) => kind === 'proxy')
  const failed = proxies.filter(({ state }) => state === 'down' || (state === 'unready' && takesWrites))
  if (proxies.length > 0 && proxies.every(row => row.drained || failed.includes(row))) {
    const drained = proxies.find(row => !failed.includes(row))
    const name = drained && (by === 'nodes' ? hostIn(drained.address) : drained.address)
    const remedy = name && `${command('resume', name)} brings a drained one back.`
    yield problem('no-proxy', null, 'No proxy is ready for applications.', { remedy })
  }
  for (const row of failed) {
    const { address, listed, state } = row
    const otherwise = listed ? ifGone(row, members) : FORGETTING[by]
    const remedy = `Start it; if it runs, its /readyz says whether the ${by} refuse it. ${otherwise}`
    yield state === 'down'
      ? problem('proxy-down', address, `The proxy ${address} is down or hangs.`, { remedy })
      : problem('proxy-unready', address, `The proxy ${address} is not ready.`)
  }
}

/** What the proxies report. The primary tells of its own limit, which holds for their clients too. */
export function* ofProxyReports({ sentinels }: Observation): Problems {
  const rows = sentinels.flatMap(each => answerOf(each)?.proxies ?? []).filter(row => row.capacity)
  for (const [where, { clients, capacity, certificate }] of new Map(rows.map(row => [whereIn(row), row]))) {
    yield* ofLoad(where, Number(clients), Number(capacity))
    yield* ofCertificate(where, certificate)
  }
}

/** @param reported see `ProxyDetails` */
export function* ofCertificate(where: string, reported = ''): Problems {
  const [, code, detail] = /^(certificate-expired|certificate-expiring) (.+)/.exec(reported) ?? []
  if (code !== undefined)
    yield problem(code as Code, where, `At the proxy ${where}, ${detail}.`, { sparesWrites: true })
}

export function* ofLoad(where: string, clients: number, capacity: number): Problems {
  const share = clients / capacity
  const facts = `The proxy ${where} has ${clients} of the ${capacity} clients that it can take.`
  if (share >= CLIENTS_SHARE) yield problem(share >= 1 ? 'proxy-full' : 'proxy-near-limit', where, facts)
}

/** A connection outlives the password that it has logged in with. */
export function* ofProxyLogins({ sentinels }: Observation): Problems {
  const rows = sentinels.flatMap(each => answerOf(each)?.proxies ?? [])
  for (const where of new Set(rows.filter(({ login }) => login === 'refused').map(whereIn)))
    yield ofRefusedLogin(where, 'sentinels')
}

export function ofRefusedLogin(where: string, by: Observers): Problem {
  const facts = `The password of the proxy ${where} is no longer valid, so it loses ${by} that restart.`
  return problem('proxy-password', where, facts)
}

/** What the loss of a host can cause, and is critical. */
const OF_A_LOSS: readonly string[] = [
  'primary-down',
  'no-leader',
  'no-quorum',
  'nobody-promotable',
] satisfies Code[]

/**
 * The machines on which nothing answers. The silence of a single process says nothing about its host.
 * @param effects the other problems
 */
export function* ofHosts({ members }: Roster, effects: readonly Problem[]): Problems {
  const machines = Map.groupBy(members, ({ machine }) => machine)
  const dead = [...machines].filter(([, its]) => machines.size > 1 && its.length > 1 && isHostDown(its))
  const names = dead.map(([name]) => name).sort()
  const title = `The ${names.length === 1 ? `host ${names[0]} is` : `hosts ${names.join(' and ')} are`} down`
  const isMinor = !effects.some(({ code, severity }) => severity === 'critical' && OF_A_LOSS.includes(code))
  for (const [name, its] of dead) {
    const silent = its
      .filter(({ state }) => state === 'down')
      .map(({ kind, address }) => `${kind} ${address}`)
    const facts = `The host ${name} is down or cut off: nothing answers there (${silent.join(', ')}).`
    const gone = its.find(({ listed }) => listed)
    const remedy = gone && `${remedyOf('host-down', null)} ${ifGone(gone, members)}`
    const processes = its.map(({ address }) => address)
    yield { ...problem('host-down', null, facts, { isMinor, remedy }), title, processes }
  }
}

/** @param forget how members are removed where there is no record */
export function* ofResilience({ members, needs }: Roster, forget: string): Problems {
  if (!needs?.length || !isWeakened(needs)) return
  const resilience = resilienceOf(needs)
  const facts =
    lossesIn(resilience).join(' ') ||
    `It was made to survive the loss of ${count(resilience.planned, 'host')}, ` +
      `but now only of ${whatCanFail(resilience, members)}.`
  yield problem('fragile', null, facts, { remedy: mending(members, forget) })
}

function mending(members: readonly MemberRow[], forget: string): string {
  const down = members.filter(({ state, role }) => state === 'down' && role !== 'learner')
  if (down.length === 0) {
    const drained = members.find(row => row.drained && row.kind === 'proxy')
    return drained
      ? `${command('resume', drained.address)} ends a drain.`
      : 'Stop no host until all members are ready.'
  }
  const start = `Start ${down.map(({ address }) => address).join(', ')}.`
  const gone = down.find(({ listed }) => listed)
  if (gone === undefined) return [start, forget].filter(Boolean).join(' ')
  return `${start} ${ifGone(gone, members)}`
}

/** The advice is the same for all processes of a host that is down. */
function ifGone(gone: MemberRow, members: readonly MemberRow[]): string {
  const near = onHostOf(gone.address, members)
  const [old, leaving] = isHostDown(near) ? [hostIn(gone.address), near] : [gone.address, [gone]]
  // With fewer than three, a removal would end the warning but not the danger.
  const isSpare = leaving.every(
    ({ kind, role }) =>
      kind === 'proxy' ||
      role === 'learner' ||
      members.filter(row => row.listed && row.kind === kind && row.role === role).length > 3,
  )
  const commands = command('replace', old, '<new>') + (isSpare ? ` or ${command('remove', old)}` : '')
  return `If ${old} is gone for good, run ${commands}. ${REPEAT}`
}
