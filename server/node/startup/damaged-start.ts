/**
 * A start on damaged files. A server that has other copies withholds what it could load, and leaves its files
 * as they are until a full sync has brought the data; so a second start finds the same. A server alone ends.
 */
import { membersOf } from '../../../shared/replication/deployment.ts'
import { HELLO_CHANNEL } from '../../../shared/replication/hello.ts'
import { governs } from '../../quorum/sync-set.ts'
import type { Task } from '../../scheduler/task.ts'
import { Fatal, type LoadContext } from './load-context.ts'

/** After this time without data it names the way out, and a primary without quorum writes ends. */
const REPLACED_MS = 60_000
/** A sentinel has connected again within this time. */
const WATCHED_MS = 2000

export class Damaged extends Error {
  /** Relative to `dir`, or absolute. */
  readonly path: string
  /** What a server alone logs before it ends. Where other copies exist, this advice could lose writes. */
  readonly lastWords: readonly string[]
  /** So many of its first bytes may be loaded. */
  readonly loadable: number

  constructor(path: string, what: string, lastWords: readonly string[], loadable = 0) {
    super(what)
    this.path = path
    this.lastWords = lastWords
    this.loadable = loadable
  }
}

/** The lines that `report` would log. */
export function linesOf(report: (log: { warning(text: string): void }) => void): string[] {
  const lines: string[] = []
  report({ warning: text => void lines.push(text) })
  return lines
}

/** Whether other servers count on what this one has confirmed. */
export function isMember({ quorum: { set } }: LoadContext): boolean {
  return governs(set) && set.members.length > 1
}

export function hasOtherCopies(context: LoadContext): boolean {
  const { deployment, persistence, quorum, replication, server } = context
  const { found } = persistence.aof.files.sumFile
  if (replication.isReplica() || isMember(context)) return true
  if (deployment.record !== null && membersOf(deployment.record, 'server').length > 1) return true
  if (quorum.enforced && !quorum.governs && deployment.record === null) return true
  return server.store.bool('appendonly') && typeof found === 'object' && found?.replicated === true
}

/** Whether a sentinel calls, which could replace this server. */
export function* isWatched({ server, turns }: LoadContext): Task<boolean> {
  yield* turns.sleep(WATCHED_MS)
  return server.pubsub.numsub(HELLO_CHANNEL) > 0
}

export function onPurpose({ files, persistence }: LoadContext): string {
  const { directory } = persistence.aof.files
  const manifest = files.resolve(directory.file(directory.manifestName))
  return `If you have changed it on purpose, run: holdfast check --accept-edits ${manifest}`
}

/**
 * `mayHaveCopies`: as with a damaged checksum file, nothing says that the server was alone.
 * @throws Fatal on a server alone
 */
export function reportDamage(
  context: LoadContext,
  { lastWords, message, path }: Damaged,
  mayHaveCopies = false,
): void {
  const { damage, logger } = context.server
  const mends =
    mayHaveCopies ||
    hasOtherCopies(context) ||
    typeof context.persistence.aof.files.sumFile.found === 'string'
  const next = mends
    ? 'This server serves no data until another has sent it a full copy. Leave its files as they are.'
    : 'This server knows of no other copy.'
  damage.found(context.files.resolve(path), message, next)
  if (mends) return
  for (const line of lastWords) logger.warning(line)
  throw new Fatal(null)
}

/**
 * The replicas of a primary that withholds its data make the sentinels or the cluster replace it
 * (`lineage-guard.ts`). Returns false if nobody has, and the process should end.
 */
export function* awaitSuccessor(context: LoadContext): Task<boolean> {
  const { quorum, replication, server, turns } = context
  if (!server.damage.withholdsData) return true
  yield* turns.sleep(REPLACED_MS)
  if (!server.damage.withholdsData || replication.link.phase === 'transfer') return true
  const way = quorum.governs
    ? 'accept the loss, as "holdfast status" describes.'
    : 'CONFIG SET replica-promote-diverged yes and REPLICAOF NO ONE make this server go on with what ' +
      `precedes the damage. ${onPurpose(context)}`
  server.logger.warning(
    'No other server has sent data to replace the damaged file. Start one that has it, and make that the ' +
      `primary. Only if there is none: ${way}`,
  )
  return replication.isReplica() || quorum.enforced
}
