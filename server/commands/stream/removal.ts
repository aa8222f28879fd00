/**
 * Deletes entries under a policy for the references that groups have to them, as in Redis 8.2 and Valkey 9.2:
 * keep the references (KEEPREF), delete them too (DELREF), or keep entries that a group still needs (ACKED).
 * Logged by its results, with commands of 7.2: XACK for each group, XTRIM and XDEL.
 */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Streams } from '../../values/stream/stream.ts'
import { StreamId } from '../../values/stream/stream-id.ts'

export type References = 'keep' | 'delete' | 'acked'

/** The most IDs in one logged command. */
const IDS_MAX = 1024

export class Removal {
  private readonly streams: Streams
  private readonly references: References
  /** IDs that are no longer pending, by group name (latin1). */
  private readonly acknowledged: Map<string, string[]>
  private readonly deleted: string[]
  /** XTRIM arguments for the new beginning of the stream, after entries were deleted there; else null. */
  private beginning: readonly string[] | null
  /** Number of deleted entries. */
  count: number

  /** For the open stream. */
  constructor(streams: Streams, references: References) {
    this.streams = streams
    this.references = references
    this.acknowledged = new Map()
    this.deleted = []
    this.beginning = null
    this.count = 0
  }

  /** Whether anything changed. */
  get hasChanged(): boolean {
    return this.count > 0 || this.acknowledged.size > 0
  }

  /** Records that an entry is no longer pending in a group. */
  acknowledge(group: string, id: StreamId): void {
    const ids = this.acknowledged.get(group)
    if (ids === undefined) this.acknowledged.set(group, [id.toString()])
    else ids.push(id.toString())
  }

  /**
   * Deletes an entry: it is `gone`, `stays` because a group needs it (whether or not it exists), or was
   * `missing`.
   */
  delete(id: StreamId): 'gone' | 'stays' | 'missing' {
    const { streams } = this
    this.dropReferences(id)
    if (!this.allows(id)) return 'stays'
    if (!streams.cursor.find(id)) return 'missing'
    streams.remove(id)
    this.count++
    this.note(id)
    return 'gone'
  }

  /**
   * Trims the stream like `Streams.trim`, except for entries that must stay. Without a `limit` (0) trimming
   * is exact, because each entry has to be checked anyway.
   */
  trim(maxLength: number, minId: StreamId | null, limit: number): void {
    const { streams } = this
    const gone = streams.trimSome(maxLength, minId, limit, id => this.allows(id))
    this.count += gone.length
    const first = new StreamId()
    const isEmpty = !streams.edge(true, first)
    for (const id of gone) {
      this.dropReferences(id)
      if (!isEmpty && id.compare(first) > 0) this.note(id)
      else this.beginning ??= isEmpty ? ['MAXLEN', '0'] : ['MINID', first.toString()]
    }
  }

  private allows(id: StreamId): boolean {
    return this.references !== 'acked' || !this.streams.isReferenced(id)
  }

  private dropReferences(id: StreamId): void {
    if (this.references !== 'delete') return
    for (const group of this.streams.dropReferences(id)) this.acknowledge(group, id)
  }

  /** Notes that an entry in the middle was deleted: from there on, groups cannot count entries. */
  private note(id: StreamId): void {
    const { streams } = this
    if (streams.compareMaxDeleted(id) > 0) streams.setMaxDeleted(id)
    this.deleted.push(id.toString())
  }

  /** Logs the results instead of the request, whose key is at argument 1. */
  log(ctx: ServerContext, args: Args): void {
    if (!ctx.server.replicationLog.active) return
    const log = ctx.omitRequest()
    for (const [group, ids] of this.acknowledged) {
      for (const some of pieces(ids)) log.command('XACK').arg(args, 1).text(group).words(some)
    }
    if (this.beginning !== null) log.command('XTRIM').arg(args, 1).words(this.beginning)
    for (const some of pieces(this.deleted)) log.command('XDEL').arg(args, 1).words(some)
  }
}

function pieces(ids: readonly string[]): string[][] {
  const found: string[][] = []
  for (let i = 0; i < ids.length; i += IDS_MAX) found.push(ids.slice(i, i + IDS_MAX))
  return found
}
