/**
 * Search in a cluster as a whole (docs/internals/search-cluster.md): for clients, and for the other nodes.
 */

import { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { AntiEntropy } from '../../catalog/anti-entropy.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Local } from '../../peers/local.ts'
import { Peers } from '../../peers/peers.ts'
import type { Run } from '../aggregate/stages.ts'
import { SearchError } from '../error.ts'
import { textsOf } from '../words.ts'
import { Changes } from './changes.ts'
import { SlotMap } from './coverage.ts'
import { Expiry } from './expiry.ts'
import type { Flushes } from './flushes.ts'
import { Gathering } from './gathering.ts'
import { keyRulesOf } from './key-rules.ts'
import { changesDefinitions, type LocalSearch } from './local-search.ts'
import { Parts } from './parts.ts'
import { type Ask, type Change, decode, encode, type Purge, SEARCH_PROTOCOL, type Verb } from './protocol.ts'
import { Register } from './register.ts'
import { parseShardQuery } from './shard-queries.ts'
import type { Gather, ShardQuery } from './shard-query.ts'

/** The bus notices a node that is down much sooner. This is for one that hears it, and does not answer us. */
const SILENCE_MS = 30_000
const UNUSED_MS = 10_000
const CLEANING_MS = 60_000

export class Shards {
  readonly local: Local
  readonly cluster: Cluster
  readonly search: LocalSearch
  readonly map: SlotMap
  readonly peers: Peers<Verb>
  readonly register: Register
  readonly antiEntropy: AntiEntropy<Change>
  readonly parts: Parts
  readonly changes: Changes
  private readonly expiry: Expiry
  private readonly flushes: Flushes
  private cleanedAt = Number.NEGATIVE_INFINITY

  /** See `Register` for `unstamped`. */
  constructor(
    local: Local,
    cluster: Cluster,
    search: LocalSearch,
    unstamped: Map<string, number>,
    flushes: Flushes,
  ) {
    this.flushes = flushes
    this.local = local
    this.cluster = cluster
    this.search = search
    this.map = new SlotMap(local.server, cluster.topology)
    this.peers = new Peers(local.replication.wiring, SEARCH_PROTOCOL)
    this.register = new Register(local, cluster.topology, unstamped)
    this.antiEntropy = new AntiEntropy(local, cluster, {
      map: this.register,
      peers: this.peers,
      // A query fails on a shard without the index.
      skipsFailed: false,
      merge: changes => this.register.merge(changes),
      refusedBy: name => `Search: the primary ${name} takes no indexes`,
      askVersions: (node, digest, answered) => this.peers.ask(node, 'VERSIONS', digest, answered),
      askMerge: (node, changes, answered) => this.peers.ask(node, 'MERGE', changes, answered),
    })
    this.parts = new Parts(local.server, search, this.map, this.register)
    this.changes = new Changes(this)
    this.expiry = new Expiry(this, this.changes)
  }

  cron(): void {
    const { antiEntropy, local, register } = this
    this.peers.tick(SILENCE_MS, UNUSED_MS)
    this.parts.cron()
    if (!local.server.authority.may('append')) return
    antiEntropy.spread(register.stampFlush())
    if (local.now() >= this.cleanedAt + CLEANING_MS) {
      this.cleanedAt = local.now()
      register.forgetOldDrops()
    }
    antiEntropy.cron()
    this.expiry.cron()
  }

  /** A client's request that reads an index. `name` is the command's standard name; `plain` asks only us. */
  query(ctx: ServerContext, name: string, args: Args, plain: () => void): void {
    const { search, register } = this
    if (!ctx.mayWait()) {
      if (this.map.isAlone) return plain()
      throw new SearchError(`ERR ${name} asks all shards, so it cannot run in a transaction or script`)
    }
    const dialect = search.defaultDialect
    const words = [name, ...textsOf(args, 1)]
    const { index, shardQuery } = parseShardQuery(search, Args.ofList(words), dialect)
    if (!this.cluster.topology.isUp && !ctx.server.store.bool('cluster-allow-reads-when-down'))
      throw new SearchError('CLUSTERDOWN The cluster is down')
    const origin = register.originOf(index.name)
    const query = { words: words.with(1, index.name), dialect, origin, keys: keyRulesOf(ctx, args) }
    const { client } = ctx
    const gather = (run: Run) => new Gathering(this, query, shardQuery, run).gather(index, client)
    const caller = { user: client.user, visibility: search.visibility(ctx, args) }
    search.run(ctx, shardQuery.answer(gather, caller), shardQuery)
  }

  /** For a query that needs no index, and leaves the caller's rights to the answering node. */
  gatherKeys({ client }: ServerContext, words: readonly string[], shardQuery: ShardQuery): Gather {
    const query = { words, dialect: 1, origin: 'none', keys: null }
    return run => new Gathering(this, query, shardQuery, run).gather({ checkAlive() {} }, client)
  }

  /**
   * Another node's request, whose rights have been checked.
   * @param ofKeys reads the queries of `gatherKeys`
   * @throws SearchError
   */
  answer(ctx: ServerContext, verb: Verb, json: string, ofKeys?: (ask: Ask) => ShardQuery | null): void {
    const { client, reply, server } = ctx
    const { parts, register, search } = this
    const body = decode(json, SEARCH_PROTOCOL.verbs[verb].request)
    if (body === null) throw new SearchError(`ERR REPLCONF SEARCH-${verb}: not a request of a node`)
    switch (verb) {
      case 'ASK': {
        const shardQuery = ofKeys?.(body as Ask) ?? parts.read(body as Ask)
        return search.run(ctx, parts.answer(client, body as Ask, shardQuery), shardQuery)
      }
      case 'MORE':
        return reply.bulkText(parts.nextPage(client))
      case 'VERSIONS':
        return reply.bulkText(encode(register.compare(body as string)))
      case 'MERGE':
        // The gates let it pass with `replica-read-only no`.
        if (server.keyspace.state.isReplica) return reply.error(errors.readOnly)
        return reply.bulkText(encode(register.merge(body as Change[])))
      case 'PURGE':
        this.changes.purge(ctx, body as Purge)
        return reply.ok()
      case 'IDLE':
        return reply.bulkText(encode(this.expiry.idleMsOf(body as string)))
      case 'FLUSHED':
        return reply.bulkText(encode(this.flushes.isFlushed))
      case 'CHANGE':
        return runChange(ctx, Args.ofList(body as string[]))
      case 'OFFSET':
        return reply.bulkText(encode(server.replicationLog.end))
    }
  }
}

function runChange(ctx: ServerContext, args: Args): void {
  const entry = ctx.commands.find(args)
  if (!entry?.takes(args.argc) || !changesDefinitions(entry.definition))
    throw new SearchError('ERR This is no change of an index')
  entry.definition.run!(ctx, args)
}
