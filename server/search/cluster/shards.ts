/**
 * Search in a cluster as a whole (docs/internals/search-cluster.md): for clients, and for the other nodes.
 */
import { Args } from '../../../shared/resp/args.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Local } from '../../peers/local.ts'
import type { Run } from '../aggregate/stages.ts'
import { SearchError } from '../error.ts'
import { textsOf } from '../words.ts'
import { Changes } from './changes.ts'
import { SlotMap } from './coverage.ts'
import { Gathering } from './gathering.ts'
import { keyRulesOf } from './key-rules.ts'
import { Links } from './links.ts'
import { changesDefinitions, type LocalSearch } from './local-search.ts'
import { Parts } from './parts.ts'
import { type Ask, type Change, decode, encode, type Purge, SHAPES, type Verb } from './protocol.ts'
import { readQuestion } from './questions.ts'
import { Register } from './register.ts'
import { Spreading } from './spreading.ts'

export class Shards {
  readonly node: Local
  readonly cluster: Cluster
  readonly search: LocalSearch
  readonly map: SlotMap
  readonly links: Links
  readonly register: Register
  readonly spreading: Spreading
  readonly parts: Parts
  readonly changes: Changes

  /** See `Register` for `unstamped`. */
  constructor(node: Local, cluster: Cluster, search: LocalSearch, unstamped: Map<string, number>) {
    const { wiring } = node.replication
    this.node = node
    this.cluster = cluster
    this.search = search
    this.map = new SlotMap(node.server, cluster.topology)
    this.links = new Links(wiring)
    this.register = new Register(wiring.engine, cluster.topology, unstamped)
    this.spreading = new Spreading(node, cluster, this.register, this.links)
    this.parts = new Parts(node.server, search, this.map, this.register)
    this.changes = new Changes(this)
  }

  cron(): void {
    this.links.cron()
    this.parts.cron()
    this.spreading.cron()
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
    const { index, question } = readQuestion(search, Args.ofList(words), dialect)
    if (!this.cluster.topology.isUp && !ctx.server.store.bool('cluster-allow-reads-when-down'))
      throw new SearchError('CLUSTERDOWN The cluster is down')
    const origin = register.originOf(index.name)
    const query = { words: words.with(1, index.name), dialect, origin, keys: keyRulesOf(ctx, args) }
    const gather = (run: Run) => new Gathering(this, query, question, run).gather()
    const caller = { user: ctx.client.user, viewer: search.viewer(ctx, args) }
    search.run(ctx, question.answer(gather, caller), question.timeoutMs)
  }

  /** Another node's request, whose rights have been checked. @throws SearchError */
  answer(ctx: ServerContext, verb: Verb, json: string): void {
    const { client, reply, server } = ctx
    const { parts, register, search } = this
    const body = decode(json, SHAPES[verb].request)
    if (body === undefined) throw new SearchError(`ERR REPLCONF SEARCH-${verb}: not a request of a node`)
    switch (verb) {
      case 'ASK': {
        const question = parts.read(body as Ask)
        return search.run(ctx, parts.answer(client, body as Ask, question), question.timeoutMs)
      }
      case 'MORE':
        return reply.bulkText(parts.nextPage(client))
      case 'VERSIONS':
        return reply.bulkText(encode(body === register.digest || [...register.versions]))
      case 'MERGE':
        return reply.bulkText(encode(register.merge(body as Change[])))
      case 'PURGE':
        this.changes.purge(ctx, body as Purge)
        return reply.ok()
      case 'CHANGE':
        return runChange(ctx, Args.ofList(body as string[]))
      case 'OFFSET':
        return reply.bulkText(encode(server.replicationLog.end))
    }
  }
}

function runChange(ctx: ServerContext, args: Args): void {
  const entry = ctx.commands.find(args)
  const fits = entry !== null && (entry.arity > 0 ? args.argc === entry.arity : args.argc >= -entry.arity)
  if (!fits || !changesDefinitions(entry.definition))
    throw new SearchError('ERR This is no change of an index')
  entry.definition.run!(ctx, args)
}
