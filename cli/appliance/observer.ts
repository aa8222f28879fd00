/* What the supervisor knows of the roles of its nodes, with sentinels or in a cluster. */
import type { SiteRole } from '../../shared/replication/sites.ts'
import { bareTarget, type Target } from '../tools/connect/target.ts'
import { host, type Node } from './layout.ts'
import type { Probe } from './probe.ts'

export interface Condition {
  /** One phrase per problem; empty when everything is well. */
  readonly problems: string[]
  /** `quorum-writes`. */
  readonly mode: string
  /** A sync set cannot elect a leader until a loss is accepted, which is possible now. */
  readonly isHalted: boolean
  readonly hasRecord: boolean
  /** If there are two sites. */
  readonly siteRole?: SiteRole | null
  readonly awaitsSite?: boolean
}

/** Reports an event. */
export type Tell = (what: string) => void

export interface Observer {
  /** Called when all servers answer. False, with nothing changed, if it takes a loss that is not accepted. */
  prepare(signal: AbortSignal, acceptsLoss: boolean): Promise<boolean>
  /** Asks all nodes, and founds the deployment when that is all that they wait for. */
  examine(signal: AbortSignal): Promise<Condition>
  /** Gives a healthy appliance a record, if it has run without one. */
  adopt(id: string, signal: AbortSignal): Promise<unknown>
  /** Asks one node and tells of a new primary; returns whether the node has answered. */
  look(probe: Probe, isReturning: boolean): Promise<boolean>
  isPrimary(node: Node): boolean
  /** It runs, but has been removed from the cluster. */
  isSpare(node: Node): boolean
  died(node: Node): void
  /** `is back as a replica` when a restarted node has found its place. */
  greeting(probe: Probe): Promise<string | undefined>
  /** Lets every halted sync set go on with its latest data. */
  acceptLoss(tellLoss: Tell): Promise<unknown>
  switchMode(mode: string): Promise<unknown>
}

/** The servers are asked one after the other, so a single look may be wrong about a halted sync set. */
export const HALTED_LOOKS = 5
export const POLL_MS = 100
/** While the user waits for the start. */
export const START_POLL_MS = 25

/** The longest wait for a change of the mode, or after an accepted loss. */
export const WAIT_SECONDS = 60

/** These nodes as the target of a tool, with the logins that the probes have found. */
export function targetOf(nodes: readonly Node[], probes: readonly Probe[]): Target {
  return {
    ...bareTarget(nodes.map(({ port }) => ({ host, port }))),
    tls: probes[0]?.tls ?? null,
    loginAt: address => probes.find(({ node }) => 'port' in address && node.port === address.port)?.login,
  }
}

/** The end of the report of a failover. */
export function afterDeath(diedAtMs: number | undefined): string {
  if (diedAtMs === undefined) return ''
  return `, ${((performance.now() - diedAtMs) / 1000).toFixed(1)} s after the death of the last one`
}
