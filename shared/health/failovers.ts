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
  /** How long no server took writes. Clients need further time to find the new primary. */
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
    .map(all => failoverIn(all[0]!, stoppedMsOf(all)))
    .sort((a, b) => b.at - a.at)
}

/** A new leader confirms no write before a replica follows it. One that is much later had its own trouble. */
function stoppedMsOf([best, next]: readonly Fields[]): number {
  const ms = Number(best!.stopped_ms)
  const laterMs = Number(next?.stopped_ms) - ms
  const needsReplica = best!.witness === 'new' && (best!.quorum ?? 'off') !== 'off'
  return needsReplica && laterMs > 0 && laterMs < FOLLOWS_MS ? ms + laterMs : ms
}

function failoverIn(
  { from = '', to = '', cause = '', witness, ...figures }: Fields,
  stoppedMs: number,
): Failover {
  // A mere replica is told of no plan, and finds the new primary late.
  const isBystander = witness === 'replica'
  const isKnown = Object.hasOwn(CAUSES, cause) && (!isBystander || cause === 'closed')
  const isBound = isBystander || figures.upper_bound === '1'
  return {
    at: Number(figures.time_ms) || 0,
    from,
    to,
    cause: isKnown ? (cause as Cause) : 'unknown',
    stoppedMs,
    precision: cause === 'disk' ? 'at least' : isBound ? 'up to about' : 'about',
  }
}
