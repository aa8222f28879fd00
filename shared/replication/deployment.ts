/**
 * The record of a deployment, or of one shard: who belongs to it (docs/internals/members.md). The primary
 * changes it, and everybody else keeps a copy. Whoever writes a new version keeps the fields that it does not
 * know.
 */

import {
  assumed,
  count,
  flag,
  type Infer,
  id,
  listOf,
  matching,
  optional,
  port,
  readerOf,
  record,
  word,
} from './schema.ts'

export const DEPLOYMENT_ID: RegExp = /^[\w.-]{1,64}$/

const deploymentMember = record({
  /** A later release may have further kinds and roles. A server with an unknown role is a learner. */
  kind: assumed<'server' | 'sentinel' | 'proxy'>(word),
  host: matching(/^[\w.:%-]{1,255}$/),
  port,
  /** Of a server. A learner gets the data, but neither confirms writes nor becomes the primary. */
  role: optional(assumed<'voter' | 'learner'>(word)),
  /** A server's member ID, which a wiped disk does not have; a sentinel's own ID. */
  id: optional(id),
  /** What it fails together with; by default the machine that it announces, or else its host. */
  machine: optional(word),
  /** Of a server, as its primary last heard it. */
  announcedMachine: optional(word),
  /** It is about to be stopped. It still votes, but clients are kept away from it. */
  drained: optional(flag),
})
export interface DeploymentMember extends Infer<typeof deploymentMember> {}

export const deploymentRecord = record({
  /** `deployment-id`. */
  id: matching(DEPLOYMENT_ID),
  /** Rises with each founding. */
  generation: count,
  /** Rises by one with each change. */
  version: count,
  members: listOf(deploymentMember),
})
export interface DeploymentRecord extends Infer<typeof deploymentRecord> {}

/**
 * INFO's `deployment_state`, of a server with a `deployment-id`.
 * - `unfounded`: it has neither a record nor data, and takes no writes.
 * - `outsider`: it has no record, and a replica that has one is asking for its stream. It takes no writes.
 * - `unrecorded`: it serves data from before it had the directive.
 * - `recorded`: it has a record, which may be out of date or be undone.
 * - `confirmed`: it is the primary, and its record is confirmed like a write.
 */
export type DeploymentState = 'unfounded' | 'outsider' | 'unrecorded' | 'recorded' | 'confirmed'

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
