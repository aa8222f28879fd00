/**
 * FLUSHALL and FLUSHDB on one of several shards. The definitions belong to the whole cluster, so they stay
 * for the documents of the other shards. But clients flush a cluster shard by shard, and then expect it to be
 * like a flushed server. So the shard that finds all others flushed drops them, before it replies.
 */
import type { Args } from '../../../shared/resp/args.ts'
import { replyAfter } from '../../catalog/forwarding.ts'
import type { ServerContext } from '../../engine/context.ts'
import { requestOf } from '../../engine/metadata/format.ts'
import type { Server } from '../../engine/server.ts'
import { SEARCH_KINDS } from '../stored.ts'
import type { Surroundings } from './changes.ts'

/** For so long a shard counts as flushed although clients have written new keys. */
const ROUND_MS = 10_000

export class Flushes {
  /** On the steady clock; null unless this primary was flushed after the last change of a definition. */
  private at: number | null = null
  private readonly server: Server

  constructor(server: Server) {
    this.server = server
  }

  get isFlushed(): boolean {
    const { keyspace } = this.server
    return this.at !== null && (keyspace.keys() === 0 || keyspace.state.steadyNow - this.at < ROUND_MS)
  }

  forget(): void {
    this.at = null
  }

  /** Ends the command, which has deleted the keys. `dropAll` drops the definitions here. */
  finish(ctx: ServerContext, args: Args, shards: Surroundings, dropAll: () => void): void {
    const { antiEntropy, map, peers, register } = shards
    this.at = this.server.keyspace.state.steadyNow
    this.logWithDefinitions(ctx, args)
    const left = new Set(map.owners().keys())
    left.delete(map.topology.myself)
    replyAfter(ctx, done => {
      let areAllFlushed = true
      const end = (): void => {
        if (!areAllFlushed || !this.isFlushed || !this.server.authority.may('append')) return done(null)
        antiEntropy.spread(register.record(dropAll), () => done(null))
      }
      if (left.size === 0) end()
      for (const node of [...left]) {
        peers.ask(node, 'FLUSHED', true, answer => {
          areAllFlushed &&= 'value' in answer && answer.value === true
          if (left.delete(node) && left.size === 0) end()
        })
      }
    })
  }

  /** Whoever replays a flush drops the definitions, as Redis does, so they follow it in the log. */
  private logWithDefinitions(ctx: ServerContext, args: Args): void {
    const entries = this.server.metadata.all()
    ctx.logAs()?.args(args)
    for (const kind of SEARCH_KINDS) {
      for (const entry of entries.filter(each => each.kind === kind))
        ctx.logAs()?.args(requestOf({ ...entry, does: 'SET' }))
    }
  }
}
