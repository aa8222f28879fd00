/**
 * What can fail now? A deployment has needs, such as a majority of its voters, and each is met by processes
 * on certain machines. This works out what the loss of each machine, or zone, would leave unmet.
 */
import { count } from './words.ts'

const LACKS = {
  voters: 'no majority of the voters',
  sentinels: 'too few sentinels for a failover',
  primaries: 'too few primaries for a failover',
  server: 'no server that may be the primary',
  replicas: 'too few replicas for min-replicas-to-write',
  proxy: 'no proxy',
}

export type Lack = keyof typeof LACKS

interface Supply {
  readonly needed: number
  /** That of each process, so one may be named several times. */
  readonly machines: readonly string[]
}

export interface Need {
  readonly of: Lack
  readonly now: Supply
  /** If every member worked. */
  readonly planned: Supply
}

export interface Resilience {
  /** How many machines may fail together, whichever they are. */
  readonly tolerated: number
  /** The same if every member worked. */
  readonly planned: number
  /** Without any further failure. */
  readonly lacks: readonly Lack[]
  /** With what would be lacking after the loss of each. */
  readonly machines: readonly { readonly name: string; readonly lacks: readonly Lack[] }[]
  /** The same for zones, if those of all working members are known. */
  readonly zones?: Resilience['machines']
}

export function majorityOf(machines: readonly string[]): Supply {
  return { needed: Math.floor(machines.length / 2) + 1, machines }
}

function isMet({ needed, machines }: Supply, lost?: string): boolean {
  return machines.filter(machine => machine !== lost).length >= needed
}

/** At worst, the machines with the most processes fail. */
function toleranceOf({ needed, machines }: Supply): number {
  const shares = [...new Set(machines)].map(name => machines.filter(each => each === name).length)
  let spare = machines.length - needed
  let failed = 0
  for (const share of shares.sort((a, b) => b - a)) {
    spare -= share
    if (spare >= 0) failed++
  }
  return failed
}

function machinesIn(needs: readonly Need[], more: readonly string[]): string[] {
  return [
    ...new Set(more.concat(needs.flatMap(({ now, planned }) => [...now.machines, ...planned.machines]))),
  ].sort()
}

/**
 * @param needs at least one
 * @param more machines to list even if nothing depends on them
 */
export function resilienceOf(needs: readonly Need[], more: readonly string[] = []): Resilience {
  const lacksWithout = (lost?: string): Lack[] => [
    ...new Set(needs.filter(({ now }) => !isMet(now, lost)).map(need => need.of)),
  ]
  return {
    tolerated: Math.min(...needs.map(({ now }) => toleranceOf(now))),
    planned: Math.min(...needs.map(({ planned }) => toleranceOf(planned))),
    lacks: lacksWithout(),
    machines: machinesIn(needs, more).map(name => ({ name, lacks: lacksWithout(name) })),
  }
}

/** Whether all needs are met, but a failure that the full deployment would survive would end that. */
export function isWeakened(needs: readonly Need[]): boolean {
  const { tolerated, planned, lacks, machines } = resilienceOf(needs)
  const wasSpare = (name: string): boolean => needs.every(need => isMet(need.planned, name))
  return (
    lacks.length === 0 &&
    (tolerated < planned || machines.some(each => each.lacks.length > 0 && wasSpare(each.name)))
  )
}

export function lacksText(lacks: readonly Lack[]): string {
  return lacks
    .map(lack => LACKS[lack])
    .join(', ')
    .replace(/, (?=[^,]*$)/, ' and ')
}

interface Process {
  readonly kind: string
  readonly machine: string
  readonly zone?: string
  readonly state: string
}

/**
 * With zones in the place of machines; null if a machine that is needed now is in no known zone. One process
 * tells the zone for all on its machine.
 */
export function byZones(needs: readonly Need[], members: readonly Process[]): Resilience | null {
  const zones = new Map(members.flatMap(({ machine, zone }) => (zone ? [[machine, zone] as const] : [])))
  if (zones.size === 0 || needs.some(({ now }) => now.machines.some(name => !zones.has(name)))) return null
  const inZones = ({ of, now }: Need): Need => {
    const supply = { ...now, machines: now.machines.map(name => zones.get(name)!) }
    return { of, now: supply, planned: supply }
  }
  return resilienceOf(needs.map(inZones), [...zones.values()])
}

/** What the loss of a zone would do, in sentences; none if that is unknown, or a need is unmet already. */
export function zoneLosses({ lacks, zones = [], ...rest }: Resilience): string[] {
  if (lacks.length > 0 || zones.length === 0) return []
  if (zones.length === 1) return [`Everything runs in the zone ${zones[0]!.name}.`]
  const machines = zones.map(each => ({ ...each, name: `the zone ${each.name}` }))
  const losses = lossesIn({ ...rest, lacks, machines })
  return losses.length > 0 ? losses : [`Any one zone can fail: ${zones.map(({ name }) => name).join(', ')}.`]
}

/** Whether the host of these is down. Its proxy is missed some seconds after its server and sentinel. */
export function isHostDown(processes: readonly Process[]): boolean {
  const hasBoth = ['server', 'sentinel'].every(kind => processes.some(each => each.kind === kind))
  return (
    processes.length > 0 &&
    processes.every(({ kind, state }) => state === 'down' || (kind === 'proxy' && hasBoth))
  )
}

/** The answer to the question, as a phrase. */
export function whatCanFail({ tolerated, lacks, machines }: Resilience, members: readonly Process[]): string {
  if (lacks.length > 0) return `nothing, with ${lacksText(lacks)}`
  if (machines.length === 1) return 'no host, because everything runs on one'
  if (tolerated > 0) return tolerated === 1 ? 'any one host' : `any ${count(tolerated, 'host')}`
  const spare = machines.filter(each => each.lacks.length === 0).map(({ name }) => name)
  const living = spare.filter(name => !isHostDown(members.filter(({ machine }) => machine === name)))
  if (living.length > 0) return `only ${living.join(' or ')}`
  return spare.length === 0 ? 'no host' : `no other host, with ${spare.join(' and ')} down`
}

/** What that phrase leaves out, in sentences. */
export function lossesIn({ lacks, machines }: Resilience): string[] {
  if (lacks.length > 0 || machines.length === 1) return []
  const outcomes = new Set(machines.map(each => lacksText(each.lacks)).filter(Boolean))
  return [...outcomes].map(outcome => {
    const names = machines.filter(each => lacksText(each.lacks) === outcome).map(({ name }) => name)
    return `The loss of ${names.join(' or ')} would leave ${outcome}.`
  })
}
