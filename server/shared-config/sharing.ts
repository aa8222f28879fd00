/**
 * `shared-config` as a whole (docs/internals/shared-config.md), and what ACL, CONFIG SET and SCRIPT do under
 * it. The methods for these commands write the reply, unless they take `done`. A server without the directive
 * has no such object.
 */

import { NODE_USER } from '../../shared/acl/node-user.ts'
import { settleUsers } from '../../shared/acl/settle.ts'
import type { User } from '../../shared/acl/user.ts'
import { latin1 } from '../../shared/bytes/text.ts'
import { isLocal } from '../../shared/client/local.ts'
import type { SharedUsers, UserFile } from '../../shared/command/context.ts'
import type { Files } from '../../shared/ports/files.ts'
import { AntiEntropy } from '../catalog/anti-entropy.ts'
import { afterForwarding, type Done, replyAfter } from '../catalog/forwarding.ts'
import type { Versions } from '../catalog/stamped-map.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { directiveName, isShared } from '../config/shared-directives.ts'
import type { ServerContext } from '../engine/context.ts'
import type { Server } from '../engine/server.ts'
import type { Local } from '../peers/local.ts'
import { isRefusal, type Peers, UNKNOWN_VERB } from '../peers/peers.ts'
import type { Script } from '../scripting/script-cache.ts'
import type { Scripting } from '../scripting/scripting.ts'
import { type Pairs, resolve, valueIn } from './change.ts'
import { type Entry, type Fact, FLUSH } from './entry.ts'
import { enforceUsers, valueOfUser } from './in-force.ts'
import { admitsAsNode, lockOut, provideNodeUser, withoutFormerSecret } from './node-login.ts'
import { type Change, codecOf, type Verb } from './protocol.ts'
import { SharedState } from './shared-state.ts'

const COMPARE_MS = 1000

export interface SharingParts {
  readonly local: Local
  readonly scripting: Scripting
  readonly cluster: Cluster | null
  readonly files: Files
}

export class Sharing implements SharedUsers {
  readonly state: SharedState
  private readonly server: Server
  private readonly ctx: ServerContext
  private readonly local: Local
  private readonly peers: Peers<Verb>
  private readonly shards: AntiEntropy<Entry>
  private hasWarnedOfScripts = false
  /** Monotonic ms. */
  private comparesAt = 0

  constructor({ local, scripting, cluster, files }: SharingParts, peers: Peers<Verb>) {
    const { server, replication } = local
    this.local = local
    this.peers = peers
    this.server = server
    this.ctx = replication.wiring.engine.ctx
    this.state = new SharedState(local, scripting, files)
    this.shards = new AntiEntropy(local, cluster, codecOf(this.state, peers))
    server.store.onChange(['masteruser', 'masterauth'], () => this.followMasterauth())
  }

  /** See `SharedState.load`. */
  load(): string | null {
    const { store } = this.server
    if (store.text('masteruser') === NODE_USER && store.text('masterauth') === '')
      return `'masteruser ${NODE_USER}' needs a masterauth, which is the same on all servers.`
    const refusal = this.state.load()
    this.followMasterauth()
    return refusal
  }

  private followMasterauth(): void {
    const { users } = this.server.host
    const user = users.get(NODE_USER)
    if (user === undefined) provideNodeUser(this.server)
    else users.restore(new Map(users.snapshot()).set(NODE_USER, withoutFormerSecret(this.server, user)))
  }

  cron(): void {
    this.state.cron()
    this.shards.cron()
    if (!this.local.replication.linkUp() || this.local.now() < this.comparesAt) return
    if (this.state.isOwed) this.giveBack()
    else if (this.state.mayBeAhead) this.compareWithPrimary()
  }

  private giveBack(): void {
    const { local, peers, state } = this
    this.comparesAt = Number.POSITIVE_INFINITY
    const { host, port } = local.replication.link
    peers.ask<boolean>({ host, port }, 'MERGE', state.ledger.all(), answer => {
      this.comparesAt = local.now() + COMPARE_MS
      if ('value' in answer)
        this.server.logger.notice('Shared config: the primary has got its lost changes back.')
      if ('value' in answer || /^(ERR|READONLY|NOPERM)/.test(answer.error)) state.gaveBack('value' in answer)
    })
  }

  private compareWithPrimary(): void {
    const { local, peers, state } = this
    this.comparesAt = Number.POSITIVE_INFINITY
    const { host, port } = local.replication.link
    peers.ask<Versions>({ host, port }, 'INDEX', state.ledger.digest, answer => {
      this.comparesAt = local.now() + COMPARE_MS
      if ('value' in answer && answer.value !== true) state.compareWith(new Map(answer.value))
    })
  }

  /** Takes undone changes out of the files, from which the next start would bring them back. */
  correctFiles(configFile: { rewrite(done: Done): void }): void {
    const { outdated } = this.state.own
    if (outdated.size === 0) return
    const { host, logger } = this.server
    const report: Done = failure => {
      if (failure === null) logger.notice('Shared config: a file is rewritten without an undone change.')
      else logger.warning(`Shared config: an undone change is still in this server's files: ${failure}.`)
    }
    const userFile = host.userFile()
    if (userFile !== null && outdated.delete('user'))
      report(this.saveUsers(userFile) ? null : 'ACL SAVE has failed')
    if (outdated.size > 0) configFile.rewrite(report)
    outdated.clear()
  }

  /** CONFIG REWRITE begins. Returns what to call when the file is replaced. */
  rewrites(): () => void {
    return this.state.expectFile(this.server.host.userFile() === null ? ['setting', 'user'] : ['setting'])
  }

  /** See `replyAfter` for `result`. */
  submit(change: Change, result?: () => string | number): void {
    replyAfter(this.ctx, done => this.make(change, done), result)
  }

  setUser(name: string, rules: readonly string[]): void {
    if (name !== NODE_USER) return this.submit({ does: 'rules', name, rules })
    const { users } = this.server.host
    const user = users.edit(name, rules)
    replyAfter(this.ctx, done => done(typeof user === 'string' ? `ERR ${user}` : this.putNodeUser(user)))
  }

  deleteUsers(names: readonly string[]): void {
    const existing = [...new Set(names)].filter(name => this.server.host.users.snapshot().has(name)).length
    const refusal = names.includes(NODE_USER) ? this.putNodeUser(undefined) : null
    if (refusal !== null) return this.ctx.reply.error(refusal)
    // Also those that are unknown here: another server may have them from its files.
    const shared = names.filter(name => name !== NODE_USER)
    this.submit({ does: 'users', pairs: shared.map(name => [name, '']) }, () => existing)
  }

  loadUsers(file: UserFile): void {
    const { users } = this.server.host
    const before = users.snapshot()
    const error = file.load()
    if (error !== null) return this.ctx.reply.error(`ERR ${error}`)
    const loaded = users.snapshot()
    const taken = this.state.readUserFile()
    users.restore(before)
    const nodeUser = loaded.get(NODE_USER)
    const refusal = nodeUser ? lockOut(this.server, NODE_USER, nodeUser) : null
    if (refusal !== null) return this.ctx.reply.error(refusal)
    const names = [...new Set([...before.keys(), ...loaded.keys()])].filter(name => name !== NODE_USER)
    const pairs: Pairs = names.map(name => [name, valueOfUser(loaded.get(name))])
    replyAfter(this.ctx, done =>
      this.make({ does: 'users', pairs }, failure => {
        if (failure !== null) return done(failure)
        taken()
        done(nodeUser ? this.putNodeUser(withoutFormerSecret(this.server, nodeUser)) : null)
      }),
    )
  }

  saveUsers(file: UserFile): boolean {
    const written = this.state.expectFile(['user'])
    if (this.state.file.isSaving) this.state.saveNow()
    const isSaved = file.save()
    if (isSaved) written()
    return isSaved
  }

  alsoAdmits({ name, enabled }: User, hash: string): boolean {
    return name === NODE_USER && enabled && admitsAsNode(this.server, hash)
  }

  /** At least one of them is shared. A replica sets its own first, and back if its primary refuses. */
  setDirectives(pairs: Pairs, done: Done): void {
    const { ctx, server } = this
    const { store } = server
    if (!server.keyspace.state.isReplica) return this.make({ does: 'config', pairs }, done)
    const own = pairs.filter(([name]) => !isShared(name))
    const previous = store.get(own.map(([name]) => directiveName(name)))
    const refusal = store.set(own, { local: isLocal(ctx.client), loading: server.loading })
    if (refusal !== null) return done(refusal)
    const password = valueIn(pairs, 'requirepass')
    this.make({ does: 'config', pairs: pairs.filter(([name]) => isShared(name)) }, error => {
      if (error !== null) store.set(previous)
      else if (password !== undefined) store.put('requirepass', [password])
      done(error)
    })
  }

  /** It is in the cache. What only a replica has loaded stays there. */
  loadedScript({ name, body }: Script): void {
    const { ctx, server } = this
    const { ledger } = this.state
    const fact: Fact = { kind: 'script', name, value: latin1(body) }
    if (server.keyspace.state.isReplica || ledger.get(fact) !== undefined) return ctx.reply.bulkText(name)
    if (ledger.hasRoom([fact]))
      return replyAfter(
        ctx,
        done => this.record([fact], done),
        () => name,
      )
    if (!this.hasWarnedOfScripts)
      server.logger.warning('Shared config: scripts beyond the limits of size stay on this server.')
    this.hasWarnedOfScripts = true
    ctx.reply.bulkText(name)
  }

  flushScripts(): void {
    this.hasWarnedOfScripts = false
    if (!this.server.keyspace.state.isReplica)
      return replyAfter(this.ctx, done => this.record([{ ...FLUSH, value: '' }], done))
    this.state.resetScripts()
    this.ctx.reply.ok()
  }

  /** A replica passes the change to its primary. */
  private make(change: Change, done: Done): void {
    const { ctx, local, peers, server } = this
    if (!server.keyspace.state.isReplica) {
      const facts = resolve(server, this.state, change, isLocal(ctx.client))
      return typeof facts === 'string' ? done(facts) : this.record(facts, done)
    }
    if (!ctx.mayWait())
      return done('READONLY Only the primary changes shared users and settings inside a transaction')
    const { host, port } = local.replication.link
    const explain = (error: string): string =>
      `Users and shared settings are changed by the primary ${host}:${port}, which ` +
      (isRefusal(error) ? `refuses masteruser: ${error}` : `has not answered: ${peers.reasonOf(error)}`)
    const { user, addr, name } = ctx.client
    const request = server.journal === null ? change : { by: { user, addr, name }, ...change }
    peers.ask<number>({ host, port }, 'CHANGE', request, answer => {
      if ('error' in answer && answer.error.startsWith(UNKNOWN_VERB)) done(this.makeAlone(change))
      else afterForwarding(local, answer, explain, done)
    })
  }

  /** On a primary. */
  private record(facts: readonly Fact[], done: Done): void {
    this.shards.spread(this.state.record(facts), done)
  }

  /** Under a primary that shares nothing, every server is changed by itself. */
  private makeAlone(change: Change): string | null {
    const { server } = this
    const facts = resolve(server, this.state, change, false)
    if (typeof facts === 'string') return facts
    const users = facts.filter(({ kind }) => kind === 'user').map(fact => ({ ...fact, sinceMs: Infinity }))
    enforceUsers(server, users)
    server.logger.warning("Shared config: a change stays on this server: its primary lacks 'shared-config'.")
    return null
  }

  /** Returns the error, or null. */
  private putNodeUser(user: User | undefined): string | null {
    const { clients, host } = this.server
    const { users } = host
    const refusal = lockOut(this.server, NODE_USER, user)
    if (refusal !== null) return refusal
    const before = users.snapshot()
    if (user === undefined) users.delete([NODE_USER])
    else users.restore(new Map(before).set(NODE_USER, user))
    settleUsers({ client: clients.current, clients, host }, before)
    return null
  }
}
