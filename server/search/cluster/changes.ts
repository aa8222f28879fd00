/**
 * The commands that change definitions, in a cluster. A primary runs the plain command, and holds its reply
 * until the other shards have the change. A replica passes the command to its primary, and waits until the
 * stream has brought it back.
 */

import { upperCase } from '../../../shared/bytes/ascii.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { AntiEntropy } from '../../catalog/anti-entropy.ts'
import { afterForwarding, type Done, NEW_PRIMARY, replyAfter } from '../../catalog/forwarding.ts'
import type { ClusterNode } from '../../cluster/cluster-node.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Local } from '../../peers/local.ts'
import type { Peers } from '../../peers/peers.ts'
import { Captured } from '../../scripting/captured.ts'
import { SearchError } from '../error.ts'
import { textsOf } from '../words.ts'
import type { SlotMap } from './coverage.ts'
import { keyRulesOf, keyTestOf } from './key-rules.ts'
import type { LocalSearch } from './local-search.ts'
import type { Change, Purge, Verb } from './protocol.ts'
import type { Register } from './register.ts'

/** Of a dictionary. Each is logged, stamped and sent by itself, which takes tens of microseconds. */
const BATCH_WORDS = 128
const INTERRUPTED = 'TRYAGAIN Writes have stopped after a part of the words: repeat the command'

export interface Surroundings {
  readonly local: Local
  readonly search: LocalSearch
  readonly map: SlotMap
  readonly peers: Peers<Verb>
  readonly register: Register
  readonly antiEntropy: AntiEntropy<Change>
}

/** Without both, the reply is OK. */
interface Outcome {
  error: string | null
  count: number | null
}

/** FT.DROPINDEX with DD, and FT.DROP without KEEPDOCS. Clients send an empty argument for none. */
export function deletesDocuments([name, , ...rest]: readonly string[]): boolean {
  const options = rest.filter(word => word !== '').map(upperCase)
  if (name!.includes('DROPINDEX')) return options.length > 0 && options.every(option => option === 'DD')
  return name!.includes('DROP') && options.length === 0
}

export class Changes {
  private readonly around: Surroundings
  private captured: Captured | null = null

  constructor(around: Surroundings) {
    this.around = around
  }

  /** `name` is the command's standard name; `plain` runs it on this node and replies in one line. */
  run(ctx: ServerContext, name: string, args: Args, plain: () => void): void {
    const { register, antiEntropy } = this.around
    const { isReplica } = ctx.server.keyspace.state
    const words = [name, ...textsOf(args, 1)]
    const isBare = name.includes('DROPINDEX') && words.every((word, at) => at < 2 || word === '')
    const deletes = deletesDocuments(words) || (isBare && this.around.search.catalog.ownsDocuments(words[1]!))
    if (!ctx.mayWait()) {
      if (deletes && !this.around.map.isAlone)
        throw new SearchError('ERR In a cluster, documents cannot be dropped in a transaction or script')
      return isReplica ? plain() : this.spread(plain)
    }
    if (deletes) return this.dropWithDocuments(ctx, args)
    const outcome: Outcome = { error: null, count: null }
    const result = (): number | null => outcome.count
    if (isReplica) return replyAfter(ctx, done => this.forward(words, done, outcome), result)
    if ((name === 'FT.DICTADD' || name === 'FT.DICTDEL') && words.length > 2 + BATCH_WORDS)
      return this.inBatches(ctx, name === 'FT.DICTADD', words[1]!, words.slice(2))
    const changes = register.record(() => this.capture(ctx, plain, outcome))
    replyAfter(ctx, done => antiEntropy.spread(changes, failure => done(outcome.error ?? failure)), result)
  }

  /** Makes a change on this primary, without waiting for the other shards. */
  spread(change: () => void): void {
    this.around.antiEntropy.spread(this.around.register.record(change))
  }

  /** PURGE: deletes the documents of this shard. A key that is on its way would survive at the other end. */
  purge(ctx: ServerContext | null, { index, keys }: Purge): void {
    const { local, map, search } = this.around
    const { catalog } = search
    const doomed = catalog.keysToDelete(index, keyTestOf(local.server, keys, 'write'))
    if (map.isMoving) throw new SearchError('TRYAGAIN Documents cannot be dropped while slots move')
    catalog.deleteKeys(ctx, doomed)
  }

  /** Changes a dictionary, and lets others be served meanwhile. What cannot fit is refused beforehand. */
  private inBatches(ctx: ServerContext, adds: boolean, dictionary: string, words: string[]): void {
    const { antiEntropy, local, register, search } = this.around
    const { lexicon } = search.indexes
    const { state } = local.server.keyspace
    const followed = state.primariesFollowed
    if (adds) lexicon.checkWords(dictionary, words)
    let count = 0
    const step = (from: number, done: Done): void => {
      if (state.primariesFollowed !== followed || !local.server.authority.may('append'))
        return done(INTERRUPTED)
      const to = from + BATCH_WORDS
      const batch = words.slice(from, to)
      let changes: Change[]
      try {
        changes = register.record(() => {
          count += adds ? lexicon.addWords(dictionary, batch) : lexicon.deleteWords(dictionary, batch)
        })
      } catch (error) {
        if (error instanceof SearchError) return done(error.message)
        throw error
      }
      const next: Done = failure =>
        failure !== null || to >= words.length ? done(failure) : local.after(1, () => step(to, done))
      // Or each batch would wait for a silent shard anew.
      const skipsFailed = from > 0
      antiEntropy.spread(changes, next, skipsFailed)
    }
    replyAfter(
      ctx,
      done => step(0, done),
      () => count,
    )
  }

  private dropWithDocuments(ctx: ServerContext, args: Args): void {
    const { map, search } = this.around
    const purge = {
      index: search.indexes.get(args.text(1), 'Unknown Index name').name,
      keys: keyRulesOf(ctx, args),
    }
    if (map.owners().has(map.topology.myself)) this.purge(ctx, purge)
    replyAfter(ctx, done => this.finishDrop(purge, done))
  }

  /**
   * Purges the other shards, and then drops the index. That goes last, so that after a failure the same
   * command deletes what is left.
   */
  finishDrop(purge: Purge, done: Done): void {
    const { map, peers } = this.around
    const left = new Set(map.owners().keys())
    left.delete(map.topology.myself)
    let failure: string | null = null
    const end = (): void => (failure === null ? this.drop(purge.index, done) : done(failure))
    if (left.size === 0) end()
    for (const node of [...left]) {
      peers.ask(node, 'PURGE', purge, answer => {
        if ('error' in answer) failure ??= this.notPurged(node, answer.error)
        if (left.delete(node) && left.size === 0) end()
      })
    }
  }

  private notPurged(node: ClusterNode, error: string): string {
    const code = error.startsWith('NOPERM') ? 'NOPERM' : 'TRYAGAIN'
    const { peers } = this.around
    const shard = peers.nameOf(node)
    return `${code} The index stays: the shard at ${shard} has kept its documents: ${peers.reasonOf(error)}`
  }

  private drop(index: string, done: Done): void {
    const { antiEntropy, local, register, search } = this.around
    if (local.server.keyspace.state.isReplica)
      return this.forward(['FT.DROPINDEX', index, '_FORCEKEEPDOCS'], done)
    if (!local.server.authority.may('append'))
      return done('TRYAGAIN The documents are deleted, but writes are paused: the index stays')
    const { catalog } = search
    antiEntropy.spread(
      register.record(() => catalog.has(index) && catalog.drop(index)),
      done,
    )
  }

  private capture({ reply }: ServerContext, plain: () => void, outcome: Outcome): void {
    const captured = (this.captured ??= new Captured()).take(reply, false, plain)
    const line = latin1(captured.bytes, 0, captured.length - 2)
    if (line.startsWith('-')) outcome.error = line.slice(1)
    if (line.startsWith(':')) outcome.count = Number(line.slice(1))
  }

  private forward(words: readonly string[], done: Done, outcome?: Outcome): void {
    const { local, map, peers } = this.around
    const { primary } = map.topology.myself
    if (primary === null) return done(NEW_PRIMARY)
    const explain = (error: string): string =>
      `Indexes are changed by the primary ${peers.nameOf(primary)}: ${peers.reasonOf(error)}`
    peers.ask(primary, 'CHANGE', words, changed => {
      if ('error' in changed) return afterForwarding(local, changed, explain, done)
      if (outcome && typeof changed.value === 'number') outcome.count = changed.value
      peers.ask<number>(primary, 'OFFSET', true, offset =>
        'error' in offset ? done(null) : afterForwarding(local, offset, explain, done),
      )
    })
  }
}
