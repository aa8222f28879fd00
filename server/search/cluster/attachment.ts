/**
 * What a node of a cluster needs for search before it has an index. The rest (`shards.ts`) is loaded with the
 * first definition, or the first request about one.
 */
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Local } from '../../peers/local.ts'
import { verbIn } from '../../peers/peers.ts'
import type { Search } from '../search.ts'
import { isReplayed, SEARCH_KINDS } from '../stored.ts'
import { Flushes } from './flushes.ts'
import { changesDefinitions } from './local-search.ts'
import type { Verb } from './protocol.ts'
import type { Shards } from './shards.ts'

/** What each request of another node is to the gates. */
const VERBS: Readonly<Record<Verb, number>> = {
  ASK: flagBit.readonly,
  MORE: 0,
  VERSIONS: 0,
  MERGE: flagBit.write,
  PURGE: flagBit.write,
  IDLE: 0,
  FLUSHED: 0,
  CHANGE: flagBit.write,
  OFFSET: 0,
}

/** The verb of a REPLCONF, if it is one of ours. */
export function verbOf(args: Args): Verb | undefined {
  return verbIn(args, 'SEARCH', VERBS)
}

export class ClusterSearch {
  private readonly node: Local
  private readonly cluster: Cluster
  private readonly search: Search
  /** See `Register`. */
  private readonly unstamped = new Map<string, number>()
  private readonly flushes: Flushes
  private hasEntries = false
  private loaded: Shards | null = null

  constructor(node: Local, cluster: Cluster, search: Search) {
    this.node = node
    this.cluster = cluster
    this.search = search
    const { server, replication } = node
    this.flushes = new Flushes(server)
    for (const kind of [...SEARCH_KINDS, 'index-stamp'] as const) {
      server.metadata.listen(kind, (names, isWhole) => {
        this.hasEntries = true
        if (kind !== 'index-stamp') this.flushes.forget()
        if (isWhole || isReplayed(server) || replication.isReplica()) this.unstamped.clear()
        else if (kind !== 'index-stamp')
          for (const name of names) this.unstamped.set(`${kind} ${name}`, server.parts.clock.wallMs())
      })
    }
  }

  get shards(): Shards {
    const { cluster, flushes, node, search, unstamped } = this
    return (this.loaded ??= new search.code.Shards(node, cluster, search, unstamped, flushes))
  }

  /** Whether a flush leaves other shards as they are. At the URL it goes to all. */
  isPartialFlush({ client, server }: ServerContext): boolean {
    const { myself } = this.cluster.topology
    if (server.keyspace.state.isReplica || isReplayed(server) || client.link?.isRouted) return false
    const isOneOfSeveral = this.cluster.topology.ranges().some(({ owner }) => owner !== myself)
    return (
      myself.slotCount > 0 && isOneOfSeveral && SEARCH_KINDS.some(kind => server.metadata.count(kind) > 0)
    )
  }

  /** Ends such a flush, with its reply. */
  finishFlush(ctx: ServerContext, args: Args): void {
    this.flushes.finish(ctx, args, this.shards, () => this.search.dropAll())
  }

  cron(): void {
    if (this.hasEntries || this.loaded !== null) this.shards.cron()
  }

  demandsOf({ name, definition, flags }: CommandEntry, args: Args): number | undefined {
    const verb = name === 'replconf' ? verbOf(args) : undefined
    if (verb !== undefined) return (flags & ~(flagBit.loading | flagBit.allow_busy)) | VERBS[verb]
    // A replica passes it on.
    const isPassedOn = changesDefinitions(definition) && this.node.replication.isReplica()
    return isPassedOn ? flags & ~(flagBit.write | flagBit.denyoom) : undefined
  }
}
