/** The failovers of a deployment, joined from the accounts in INFO failovers of its servers. */
import { type Fields, linesOf } from './fields.ts'

export type Cause = 'handover' | 'disk' | 'closed' | 'silent'

/** Who gives an account: the old primary, the new one, or a replica of both. The first knows most. */
const WITNESSES = ['old', 'new', 'replica'] as const
export type Witness = (typeof WITNESSES)[number]

const FOLLOWS_MS = 1000

export interface Failover {
  /** Unix ms. */
  readonly at: number
  readonly from: string
  readonly to: string
  readonly cause: Cause | 'unknown'
  /** Until the first write of a client that was waiting; without one, until a server would have taken it. */
  readonly stoppedMs: number
  readonly precision: 'about' | 'up to about' | 'at least'
}

export const CAUSES: Readonly<Record<Failover['cause'], string>> = {
  handover: 'planned handover',
  disk: "the primary's disk stalled",
  closed: 'the primary ended or closed its connections',
  silent: 'the primary stopped answering, or the failover was forced',
  unknown: 'unknown',
}

/** The newest first. */
export function failoversOf(servers: readonly { where: string; info: Fields }[]): Failover[] {
  const accounts = servers.flatMap(({ where, info }) =>
    linesOf(info, /^failover(\d+)$/).map(
      ([, parts]): Fields => ({
        ...parts,
        from: parts.from || where,
        to: parts.to || where,
        quorum: info.quorum_state,
      }),
    ),
  )
  const rank = ({ witness }: Fields): number => WITNESSES.indexOf(witness as Witness)
  accounts.sort((a, b) => rank(a) - rank(b) || Number(a.stopped_ms) - Number(b.stopped_ms))
  return [...Map.groupBy(accounts, ({ id }) => id).values()]
    .map(all => failoverIn(all, stoppedMsOf(all)))
    .sort((a, b) => b.at - a.at)
}

/**
 * A server's own trouble lengthens its account, so the shortest one of the whole outage counts. But a new
 * leader confirms no write before a replica follows it.
 */
function stoppedMsOf([best, ...others]: readonly Fields[]): number {
  const ms = Number(best!.stopped_ms)
  const whole = others.filter(({ partial }) => partial !== '1').map(each => Number(each.stopped_ms))
  if (best!.witness === 'old' || whole.length === 0) return ms
  const least = Math.min(...whole)
  if (best!.partial === '1') return best!.cause === 'handover' ? ms : Math.max(ms, least)
  const needsReplica = best!.witness === 'new' && (best!.quorum ?? 'off') !== 'off'
  return least < ms - FOLLOWS_MS || (needsReplica && least > ms && least < ms + FOLLOWS_MS) ? least : ms
}

function failoverIn(all: readonly Fields[], stoppedMs: number): Failover {
  const { from = '', to = '', cause = '', witness, ...figures } = all[0]!
  const heir = all.find(each => each.witness === 'new')
  const firstWriteMs = Math.min(stoppedMs, Number(heir?.stopped_ms ?? 0)) + Number(heir?.late_ms ?? 0)
  // A mere replica is told of no plan, and finds the new primary late.
  const isBystander = witness === 'replica'
  const isKnown = Object.hasOwn(CAUSES, cause) && (!isBystander || cause === 'closed')
  const isPartial = figures.partial === '1' && cause !== 'handover'
  const isShort = cause === 'disk' || (isPartial && stoppedMs === Number(figures.stopped_ms))
  const isBound = isBystander || isPartial || figures.upper_bound === '1'
  return {
    at: Number(figures.time_ms) || 0,
    from,
    to,
    cause: isKnown ? (cause as Cause) : 'unknown',
    stoppedMs: Math.max(stoppedMs, firstWriteMs),
    precision: isShort ? 'at least' : isBound ? 'up to about' : 'about',
  }
}
