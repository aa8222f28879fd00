/** Settings and placements by which one host or zone could stop a deployment made to survive that. */
import { machineByAddress } from './placement.ts'
import type { Report } from './report.ts'
import { byZones, type Lack, lossesIn, type Need, resilienceOf, zoneLosses } from './resilience.ts'
import type { MemberRow, Roster } from './roster.ts'
import { type Problems, problem } from './verdict.ts'
import { shellWord } from './words.ts'

/** With fewer, no majority outlasts each of them. */
const HOSTS_MIN = 3

type Remedies = { readonly [Of in Lack]?: string | undefined }

const REMEDIES: Remedies = {
  voters: 'Give three hosts one voter each, with "holdfast members add <host>".',
  sentinels: 'Give three hosts one sentinel each, with "holdfast members add <host>".',
  server: 'Give a server on another host a replica-priority above 0, or run "holdfast members add <host>".',
  replicas: 'Add a replica, or run "holdfast config set min-replicas-to-write <fewer>".',
  proxy: 'Start a proxy on another host.',
}

const MOVE_APART =
  'Spread the processes over more hosts. On Kubernetes that takes three nodes or more; ' +
  '"antiAffinity: hard" in the values of the chart keeps the pods of a kind apart.'

const hostsOf = (rows: readonly MemberRow[]): Set<string> => new Set(rows.map(({ machine }) => machine))

/** How many hosts these seem to have, as pods do. Whoever gives all one address has chosen one host. */
const seemingHosts = (rows: readonly MemberRow[]): number =>
  new Set(rows.map(({ address }) => machineByAddress(address))).size

/** They hold even if every member works; `fragile` tells of those that do not. */
export function* ofSinglePoints({ members, needs }: Roster, remedies: Remedies): Problems {
  const { server = [], sentinel = [], proxy = [] } = Object.groupBy(members, ({ kind }) => kind)
  const hosts = hostsOf([...server, ...sentinel])
  if (needs === null || Math.max(hosts.size, seemingHosts([...server, ...sentinel])) < HOSTS_MIN) return
  // A lone unlisted proxy may serve only the application beside it. A lone heir is `nobody-promotable`.
  const counts = ({ of, planned }: Need): boolean =>
    of === 'proxy'
      ? proxy.some(({ listed }) => listed) || seemingHosts(proxy) > 1
      : of !== 'server' || planned.machines.length > 1
  const whole = needs.filter(counts).map(need => ({ ...need, now: need.planned }))
  const resilience = resilienceOf(whole, [...hosts])
  const adviceOn = (host: string, of: Lack): string | undefined => {
    const rows = of === 'proxy' ? proxy : of === 'sentinels' ? sentinel : server
    const isCrowded = seemingHosts(rows.filter(({ machine }) => machine === host)) > 1
    return isCrowded ? MOVE_APART : (remedies[of] ?? REMEDIES[of])
  }
  const advice = resilience.machines.flatMap(({ name, lacks }) => lacks.map(of => adviceOn(name, of)))
  if (resilience.lacks.length > 0) return
  if (advice.length === 0) {
    const zones = byZones(whole, members)?.machines ?? []
    if (zones.length > 1 && zones.some(({ lacks }) => lacks.length > 0))
      yield problem('single-zone', null, zoneLosses({ ...resilience, zones }).join(' '))
    return
  }
  const facts = lossesIn(resilience).join(' ') || `All servers run on one host, ${[...hosts]}.`
  yield problem('single-point', null, facts, { remedy: [...new Set(advice)].join(' ') })
}

/** The remedy for a quorum above the majority of the sentinels, if it is one. */
export function loweringQuorum({ name, quorum }: Report, { members }: Roster): string | undefined {
  const majority = (quorum.known >> 1) + 1
  // Fewer sentinels have yet to meet the others, and a quorum of 1 would let each fail over alone.
  if (quorum.known < HOSTS_MIN || quorum.configured <= majority) return undefined
  const commands = members
    .filter(({ kind, state }) => kind === 'sentinel' && state !== 'down')
    .map(({ address }) => `"holdfast cli ${address} sentinel set ${shellWord(name)} quorum ${majority}"`)
  return `The quorum is ${quorum.configured} of ${quorum.known}. Lower it with ${commands.join(' and ')}.`
}
