/**
 * Takes a change to where it is made, and says when its reply may leave. A primary makes it, and waits for
 * the other shards. A replica passes it to its primary, and waits until the stream has brought it back.
 */
import { isLocal } from '../../shared/client/local.ts'
import type { ServerContext } from '../engine/context.ts'
import type { Wait } from '../engine/waiting/wait.ts'
import type { Local } from '../peers/local.ts'
import { count } from '../peers/schema.ts'
import { type Change, resolve } from './change.ts'
import type { Fact } from './entry.ts'
import { enforceUsers } from './in-force.ts'
import type { OtherShards } from './other-shards.ts'
import { NO_ANSWER, NOT_SHARING, type Peers } from './peers.ts'
import type { SharedState } from './shared-state.ts'

/** Gets the error, or null. */
export type Done = (error: string | null) => void

/** The longest that a reply waits for a replica's own stream, and how often that is looked at. */
const STREAM_MS = 1000
const LOOK_MS = 2

/**
 * Answers the running command when `work` is done, at once or later. Inside a transaction it does not wait.
 * @param result null for OK, or an integer, or a bulk string
 */
export function replyAfter(
  ctx: ServerContext,
  work: (done: Done) => void,
  result: () => string | number | null = () => null,
): void {
  const { reply, engine } = ctx
  let early: string | null | undefined
  let wait: Wait | undefined
  work(error => {
    early = error
    if (wait === undefined) return
    if (error !== null) return engine.waiting.report(wait, error)
    const value = result()
    const bytes =
      typeof value === 'string' ? `$${value.length}\r\n${value}` : value === null ? '+OK' : `:${value}`
    engine.waiting.finish(wait, `${bytes}\r\n`)
  })
  if (typeof early === 'string') return reply.error(early)
  if (early === undefined && ctx.mayWait()) {
    wait = ctx.waitForOutcome()
    return
  }
  const value = result()
  if (value === null) reply.ok()
  else if (typeof value === 'number') reply.integer(value)
  else reply.bulkText(value)
}

export class Submissions {
  private readonly parts: Local
  private readonly state: SharedState
  private readonly peers: Peers
  private readonly shards: OtherShards | null

  constructor(parts: Local, state: SharedState, peers: Peers, shards: OtherShards | null) {
    this.parts = parts
    this.state = state
    this.peers = peers
    this.shards = shards
  }

  submit(ctx: ServerContext, change: Change, done: Done): void {
    const { replication, server } = this.parts
    if (!replication.isReplica()) {
      const facts = resolve(server, this.state, change, isLocal(ctx.client))
      return typeof facts === 'string' ? done(facts) : this.record(facts, done)
    }
    if (ctx.mayWait()) this.forward(change, done)
    else done('READONLY Only the primary changes shared users and settings inside a transaction')
  }

  /** On a primary. */
  record(facts: readonly Fact[], done: Done): void {
    const { state } = this.parts.server.keyspace
    const followed = state.primariesFollowed
    const entries = this.state.record(facts)
    if (this.shards === null) return done(null)
    // The commit offset of another primary says nothing about this change.
    this.shards.spread(entries, () =>
      done(state.primariesFollowed === followed ? null : 'TRYAGAIN The primary has changed meanwhile'),
    )
  }

  private forward(change: Change, done: Done): void {
    const { replication, now } = this.parts
    const { host, port } = replication.link
    const primary = `Users and shared settings are changed by the primary ${host}:${port}`
    this.peers.ask<number>({ host, port }, 'CHANGE', change, count, answer => {
      if ('value' in answer) return this.awaitStream(answer.value, now() + STREAM_MS, done)
      const { error } = answer
      if (error.startsWith(NOT_SHARING)) done(this.makeAlone(change))
      else if (error.startsWith(NO_ANSWER))
        done(`MASTERDOWN ${primary}, which has not answered:${error.slice(NO_ANSWER.length)}`)
      else done(/^NO(AUTH|PERM)/.test(error) ? `ERR ${primary}, which refuses masteruser: ${error}` : error)
    })
  }

  private awaitStream(offset: number, deadline: number, done: Done): void {
    const { server, now, after } = this.parts
    if (server.replicationLog.end >= offset || now() >= deadline) done(null)
    else after(LOOK_MS, () => this.awaitStream(offset, deadline, done))
  }

  /** Under a primary that shares nothing, every server is changed by itself. */
  private makeAlone(change: Change): string | null {
    const { server } = this.parts
    const facts = resolve(server, this.state, change, false)
    if (typeof facts === 'string') return facts
    const users = facts.filter(({ kind }) => kind === 'user')
    enforceUsers(
      server,
      users.map(fact => ({ ...fact, sinceMs: Infinity })),
    )
    server.logger.warning("Shared config: a change stays on this server: its primary lacks 'shared-config'.")
    return null
  }
}
