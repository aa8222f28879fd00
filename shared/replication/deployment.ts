/**
 * The record of a deployment, or of one shard: who belongs to it (docs/internals/members.md). The primary
 * changes it, and everybody else keeps a copy. Whoever writes a new version keeps the fields that it does not
 * know.
 */

import type { Schema } from './schema.ts'
import { count, flag, id, listOf, matching, optional, port, readerOf, record, word } from './schema.ts'

export interface DeploymentMember {
  /** A later release may have further kinds and roles. A server with an unknown role is a learner. */
  readonly kind: 'server' | 'sentinel' | 'proxy'
  readonly host: string
  readonly port: number
  /** Of a server. A learner gets the data, but neither confirms writes nor becomes the primary. */
  readonly role?: 'voter' | 'learner' | undefined
  /** A server's member ID, which a wiped disk does not have; a sentinel's own ID. */
  readonly id?: string | undefined
  /** What it fails together with; by default the machine that it announces, or else its host. */
  readonly machine?: string | undefined
  /** Of a server, as its primary last heard it. */
  readonly announcedMachine?: string | undefined
  /** It is about to be stopped. It still votes, but clients are kept away from it. */
  readonly drained?: boolean | undefined
}

export interface DeploymentRecord {
  /** `deployment-id`. */
  readonly id: string
  /** Rises with each founding. */
  readonly generation: number
  /** Rises by one with each change. */
  readonly version: number
  readonly members: readonly DeploymentMember[]
}

/**
 * INFO's `deployment_state`, of a server with a `deployment-id`.
 * - `unfounded`: it has neither a record nor data, and takes no writes.
 * - `outsider`: it has no record, and a replica that has one is asking for its stream. It takes no writes.
 * - `unrecorded`: it serves data from before it had the directive.
 * - `recorded`: it has a record, which may be out of date or be undone.
 * - `confirmed`: it is the primary, and its record is confirmed like a write.
 */
export type DeploymentState = 'unfounded' | 'outsider' | 'unrecorded' | 'recorded' | 'confirmed'

export const DEPLOYMENT_ID: RegExp = /^[\w.-]{1,64}$/

export const deploymentRecord: Schema = record({
  id: matching(DEPLOYMENT_ID),
  generation: count,
  version: count,
  members: listOf(
    record({
      kind: word,
      host: matching(/^[\w.:%-]{1,255}$/),
      port,
      role: optional(word),
      id: optional(id),
      machine: optional(word),
      announcedMachine: optional(word),
      drained: optional(flag),
    }),
  ),
})

/** From INFO's `deployment_record`, for example. Null if the text is no record. */
export const readRecord: (text: string | undefined) => DeploymentRecord | null = readerOf(deploymentRecord)

export function membersOf({ members }: DeploymentRecord, kind: DeploymentMember['kind']): DeploymentMember[] {
  return members.filter(member => member.kind === kind)
}

export function votersOf(deployment: DeploymentRecord): DeploymentMember[] {
  return membersOf(deployment, 'server').filter(({ role }) => role === 'voter')
}

export function isLater(a: DeploymentRecord, b: DeploymentRecord): boolean {
  return (a.generation - b.generation || a.version - b.version) > 0
}
