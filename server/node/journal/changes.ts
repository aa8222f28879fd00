/** The entries for what clients do to a server. */
import { upperCase } from '../../../shared/bytes/ascii.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import { type Client, clientState } from '../../../shared/client/client.ts'
import { isSentinel } from '../../../shared/client/peers.ts'
import { count } from '../../../shared/health/words.ts'
import { type Actor, type Draft, WAS_REMOVED } from '../../../shared/journal/entry.ts'
import {
  actorOf,
  audit,
  quoted,
  USER_COMMANDS,
  watchUsers,
  wordsFrom,
} from '../../../shared/journal/keeper/audit.ts'
import type { KeptJournal } from '../../../shared/journal/recorder.ts'
import type { DeploymentRecord } from '../../../shared/replication/deployment.ts'
import { SENTINEL_LIBRARY } from '../../../shared/replication/hello.ts'
import { hostAndPort } from '../../../shared/replication/remedies.ts'
import * as schema from '../../../shared/replication/schema.ts'
import { Args } from '../../../shared/resp/args.ts'
import { directiveName, isShared } from '../../config/shared-directives.ts'
import type { Engine } from '../../engine/engine.ts'
import type { ServerJournal } from '../../engine/journal.ts'
import type { Server } from '../../engine/server.ts'
import { controlRecord } from '../../log/control-records.ts'
import type { Subsystems } from '../../subsystems.ts'

/** As far as its journal knows it. */
export interface Node extends Subsystems {
  readonly server: Server
  readonly engine: Engine<Subsystems>
}

/** Commands that are recorded with their arguments, none of which is a secret. */
const QUOTED: readonly [kind: Draft['kind'], ...names: string[]][] = [
  ['failover', 'failover', 'replicaof', 'slaveof', 'cluster|failover', 'quorum|accept-loss'],
  ['failover', 'quorum|acknowledge-loss'],
  [
    'member',
    'shutdown',
    'quorum|leave',
    'cluster|meet',
    'cluster|forget',
    'cluster|replicate',
    'cluster|reset',
  ],
  ['failover', 'site|switch', 'site|promote'],
  ['member', 'site|rejoin', 'site|detach'],
  ['flush', 'swapdb', 'function|flush', 'cluster|flushslot'],
]

const CLIENT = schema.record({ user: schema.text, addr: schema.text, name: schema.text })

const timeText = (ms: number): string => new Date(ms).toISOString()

export class Changes implements ServerJournal {
  readonly kept: KeptJournal
  private readonly node: Node
  private readonly self: () => string
  private readonly restorers = new WeakSet<Client>()

  constructor(node: Node, kept: KeptJournal, self: () => string) {
    const { ctx } = node.engine
    this.node = node
    this.kept = kept
    this.self = self
    audit(ctx, USER_COMMANDS, () => this.watch(this.actor(), []))
    audit(ctx, ['config|set'], args =>
      this.watch(
        this.actor(),
        Array.from({ length: args.argc / 2 - 1 }, (_, i) => args.text(2 + 2 * i, 100)),
      ),
    )
    audit(ctx, ['deployment|found', 'deployment|set'], () => {
      const before = node.deployment.record
      return () => {
        const { record } = node.deployment
        const whole = node.cluster ? `The shard of ${self()}` : 'The deployment'
        for (const draft of record ? memberChanges(whole, before, record) : []) this.record(draft, ctx.client)
      }
    })
    for (const [kind, ...names] of QUOTED)
      for (const name of names) audit(ctx, [name], args => this.quote(kind, name, args))
  }

  record(draft: Draft, by?: Client): void {
    this.kept.record(by === undefined ? draft : { ...draft, by: actorOf(by) })
  }

  take(body: Uint8Array): void {
    this.kept.journal.answer(latin1(body))
  }

  private actor(): Actor {
    return actorOf(this.node.engine.ctx.client)
  }

  /** A command of the primary or of a file has had its entry. */
  private get isReplayed(): boolean {
    const { client } = this.node.engine.ctx
    return client.has(clientState.master) || client.addr === ''
  }

  flushes(db: number, keys: number, undoMs: number): void {
    const { backups, cluster, engine, server } = this.node
    if (this.isReplayed || server.loading || this.restorers.has(engine.ctx.client)) return
    const by = this.actor()
    const name = db < 0 ? 'FLUSHALL' : 'FLUSHDB'
    const place = `${db < 0 ? '' : ` of database ${db}`}${cluster ? ` in the shard of ${this.self()}` : ''}`
    const isUndoable = keys > 0 && undoMs > 0
    const caveat = isUndoable
      ? this.doubt()
      : ` ${backups ? 'The backups cannot' : 'There are no backups to'} undo it.`
    this.recordInLog({
      kind: 'flush',
      // A great loss stands apart from a test suite's many small ones.
      topic: `${name} ${by.address.replace(/:\d+$/, '')} ${by.user} ${Math.ceil(Math.log10(keys + 1) / 2)}`,
      severity: keys > 0 ? 'warning' : 'info',
      // Formatting a number takes longer than an empty flush, and a flood is only counted.
      get text() {
        return `${name} deleted ${count(keys, 'key')}${place}.${keys > 0 ? caveat : ''}`
      },
      by,
      undo: isUndoable ? `holdfast restore --before-flush --at ${timeText(undoMs)} --merge` : undefined,
    })
  }

  restores({ sourceMs, isEnd }: { sourceMs: number; isEnd: boolean }, undoMs: number): void {
    const { cluster, engine } = this.node
    if (isEnd) this.restorers.delete(engine.ctx.client)
    else this.restorers.add(engine.ctx.client)
    const source = sourceMs === 0 ? 'a file' : `the backups of ${timeText(sourceMs)}`
    const what = `A restore from ${source}${cluster ? ` into the shard of ${this.self()}` : ''}`
    const undo = isEnd || undoMs === 0 ? undefined : `holdfast restore --replace --at ${timeText(undoMs)}`
    const caveat = undo ? ` Undoing it also undoes all later writes.${this.doubt()}` : ''
    const text = `${what} ${isEnd ? 'is complete' : 'has begun'}.${caveat}`
    const severity = isEnd ? 'info' : 'warning'
    this.recordInLog({ kind: 'restore', topic: this.self(), severity, text, by: this.actor(), undo })
  }

  private doubt(): string {
    const { problem, shard } = this.node.backups!.status()
    return problem === '' && shard?.restorableMs ? '' : ' The backups were not complete, so an undo may fail.'
  }

  /** Ahead of the running command, so that every replica and file that has the command has its entry. */
  private recordInLog(draft: Draft): void {
    const { engine, replication, server } = this.node
    const entry = this.kept.record(draft)
    if (entry === null || replication.isReplica()) return
    const words = controlRecord('journal', this.kept.journal.offer([entry]))
    engine.propagation.write(Math.max(0, server.replicationLog.selected), Args.ofList(words))
  }

  recovers(loss: string): void {
    const text = `${loss} The primary is ${this.self()}.`
    this.record({ kind: 'failover', topic: 'power loss', severity: 'critical', text })
  }

  forwarded(by: unknown, directives: readonly string[], work: () => void): void {
    const after = this.watch(CLIENT(by) ? actorOf(by as Client) : this.actor(), directives)
    work()
    after()
  }

  /** Returns a function that records what has changed since. */
  private watch(by: Actor, directives: readonly string[]): () => void {
    const { host, store } = this.node.server
    const current = (name: string): string => store.list(name).join(' ')
    // That password is told as a change of the user `default`.
    const names = new Set(directives.map(directiveName)).difference(new Set(['', 'requirepass']))
    const before = Array.from(names, name => [name, current(name)] as const)
    const userChanges = watchUsers(host.users)
    return () => {
      for (const draft of userChanges()) this.kept.record({ ...draft, by })
      for (const [name, old] of before) {
        const value = current(name)
        if (value === old) continue
        const isSecret = store.isSensitive(name) || /:\/\/|@/.test(old + value)
        const where = this.node.sharing !== null && isShared(name) ? '' : ` on ${this.self()}`
        const values = isSecret ? '' : ` from ${quoted(old)} to ${quoted(value)}`
        const text = `${name} was changed${values}${where}.`
        this.kept.record({ kind: 'setting', topic: name, severity: 'info', text, by })
      }
    }
  }

  private quote(kind: Draft['kind'], name: string, args: Args): (() => void) | null {
    const { client } = this.node.engine.ctx
    const isOfSentinel = client.libName === SENTINEL_LIBRARY || isSentinel(client)
    if (this.isReplayed || (isOfSentinel && /^(failover|replicaof|slaveof)$/.test(name))) return null
    // The name that rename-command has given it is a secret.
    const words = upperCase(name).split('|')
    const text = `${this.self()} was sent ${[...words, ...wordsFrom(args, words.length)].join(' ')}.`
    const severity = name === 'quorum|accept-loss' ? 'critical' : 'info'
    return () => this.record({ kind, topic: name, severity, text }, client)
  }
}

function memberChanges(whole: string, before: DeploymentRecord | null, after: DeploymentRecord): Draft[] {
  const draft = (topic: string, text: string): Draft => ({ kind: 'member', topic, severity: 'info', text })
  if (before?.generation !== after.generation)
    return [draft('founding', `${whole} was founded with ${count(after.members.length, 'member')}.`)]
  const statesIn = ({ members }: DeploymentRecord): Map<string, string> =>
    new Map(
      members.map(({ kind, host, port, role = 'member', drained }) => [
        `${kind} ${hostAndPort(host, port)}`,
        `a ${drained ? 'drained ' : ''}${role}`,
      ]),
    )
  const [old, now] = [statesIn(before), statesIn(after)]
  return [...new Set([...old.keys(), ...now.keys()])]
    .filter(name => old.get(name) !== now.get(name))
    .map(name => {
      const change = now.has(name)
        ? `${old.has(name) ? 'is now' : 'was added as'} ${now.get(name)}`
        : WAS_REMOVED
      return draft(name, `The ${name} ${change}.`)
    })
}
