/**
 * Which condition follows from which, as with the inhibition rules of Alertmanager. `status`, the pages and
 * the journal tell a cause once, with its effects beneath it. What no rule names stands alone, and a warning
 * never stands for something critical.
 */
import type { Severity } from './condition-row.ts'
import type { Code } from './conditions.ts'

/** What the rules know of a condition that holds. */
export interface Occurrence {
  readonly code: string
  readonly severity: Severity
  /** Empty or null for a host or the whole deployment. */
  readonly address: string | null
  /** The addresses of the processes that it concerns, if those are others, as for a host. */
  readonly processes?: readonly string[] | undefined
  /** In a cluster; the conditions of one shard explain nothing in another. */
  readonly shard?: string | undefined
}

export type Cause<T extends Occurrence> = T & { readonly effects: readonly T[] }

interface Rule {
  /** Its effects on the same process, or on those of the same host. */
  readonly there?: readonly Code[]
  /** Those on any process, or on the whole. */
  readonly anywhere?: readonly Code[]
}

export const DOWN: readonly Code[] = ['primary-down', 'replica-down', 'sentinel-down', 'proxy-down']

/** What a server goes through when it joins or returns. */
export const RECOVERY: readonly Code[] = [
  'loading',
  'syncing',
  'catching-up',
  'aof-incomplete',
  'indexing',
  'not-intact',
  'not-admitted',
  'member-missing',
]

const BEHIND: readonly Code[] = ['lag', 'catching-up', 'not-intact', 'member-missing']
const UNLINKED: readonly Code[] = ['link-down', 'replica-suspected', ...BEHIND]
const UNLED: readonly Code[] = [
  'failover',
  'primary-suspected',
  'link-down',
  'not-admitted',
  'proxy-unready',
  'nobody-promotable',
  'cluster-down',
  'fragile',
]
const ABSENT: Rule = { there: UNLINKED, anywhere: ['fragile'] }

/** The deeper cause is the earlier. */
const RULES: { readonly [C in Code]?: Rule } = {
  'host-down': {
    there: [...DOWN, ...UNLINKED, 'unreachable', 'proxy-unready'],
    anywhere: ['fragile', 'no-leader', 'no-quorum', 'nobody-promotable'],
  },
  'certificate-expired': { ...ABSENT, there: [...UNLINKED, 'writes-refused', 'primary-suspected'] },
  'disk-full': { there: ['aof-failed', 'save-failed', 'aof-incomplete', ...UNLINKED] },
  'disk-stalled': { there: ['writes-stalled', ...BEHIND] },
  'aof-failed': { there: UNLINKED },
  'not-founded': { anywhere: [...UNLED, 'no-quorum', 'sync-set-forming', 'sync-set-pending', 'no-proxy'] },
  'possible-loss': { anywhere: [...UNLED, 'no-leader', 'not-intact'] },
  'primary-down': { there: UNLINKED, anywhere: [...UNLED, 'no-leader'] },
  'no-leader': { anywhere: UNLED },
  failover: { anywhere: ['primary-suspected', 'link-down', 'member-missing', 'fragile'] },
  'no-quorum': { anywhere: ['sentinel-down'] },
  'no-proxy': { anywhere: ['proxy-down', 'proxy-unready'] },
  'replica-down': ABSENT,
  'sentinel-down': ABSENT,
  'proxy-down': ABSENT,
  'data-withheld': { there: ['file-damaged', 'syncing', ...UNLINKED] },
  'sync-refused': { ...ABSENT, there: ['syncing', ...UNLINKED] },
  syncing: { ...ABSENT, there: ['loading', 'aof-incomplete', ...UNLINKED] },
  loading: ABSENT,
  'link-down': { ...ABSENT, there: BEHIND },
  'replica-suspected': { ...ABSENT, there: BEHIND },
  'member-missing': { anywhere: ['fragile'] },
}

const RULE_OF: ReadonlyMap<string, Rule> = new Map(Object.entries(RULES))
const DEEPEST_FIRST: readonly string[] = Object.keys(RULES)

export function isAmong(codes: readonly string[] | undefined, { code }: Pick<Occurrence, 'code'>): boolean {
  return codes?.includes(code) === true
}

/** Whether it says that processes are gone. */
export function isLoss(occurrence: Pick<Occurrence, 'code'>): boolean {
  return occurrence.code === 'host-down' || isAmong(DOWN, occurrence)
}

export function processesOf({
  address,
  processes,
}: Pick<Occurrence, 'address' | 'processes'>): readonly string[] {
  return processes ?? (address ? [address] : [])
}

/** Whether it concerns none but those processes. */
export function isWithin(processes: readonly string[], occurrence: Occurrence): boolean {
  const concerned = processesOf(occurrence)
  return concerned.length > 0 && concerned.every(each => processes.includes(each))
}

export function explains(cause: Occurrence, effect: Occurrence): boolean {
  if (effect.severity === 'critical' && cause.severity !== 'critical') return false
  const rule = RULE_OF.get(cause.code)
  if (isAmong(rule?.there, effect)) return isWithin(processesOf(cause), effect)
  return isAmong(rule?.anywhere, effect) && (!cause.shard || !effect.shard || cause.shard === effect.shard)
}

/** Each of `all` appears once, as a cause or as an effect. They keep their order. */
export function causesOf<T extends Occurrence>(all: readonly T[]): Cause<T>[] {
  const candidates = DEEPEST_FIRST.flatMap(code => all.filter(each => each.code === code))
  const rootOf = (effect: T): T => {
    const deeper = candidates.includes(effect) ? candidates.slice(0, candidates.indexOf(effect)) : candidates
    const cause = deeper.find(each => explains(each, effect))
    return cause === undefined ? effect : rootOf(cause)
  }
  const roots = all.map(rootOf)
  return [...new Set(roots)].map(root => ({
    ...root,
    effects: all.filter((each, at) => each !== root && roots[at] === root),
  }))
}
