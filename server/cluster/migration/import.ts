/**
 * The target's end of an atomic slot migration. The source is a client, which sends CLUSTER SYNCSLOTS with:
 *
 *   BEGIN source name target shard ranges   The slots, which must be empty here, are hidden from clients.
 *                                           The reply is OK, or OK CHUNKS if large values may come so.
 *   DATA bytes                              A piece of a stream of commands; it may end anywhere.
 *   COMMIT source name target shard slot    Take them (`acceptance.ts`), or refuse (`refusal.ts`). Repeated
 *     [version ranges]                      on any connection until the outcome is known. The reply is
 *                                           TAKING, DONE or ABORTED; with a version, the register decides.
 *
 * TRYAGAIN is no answer: this node is not the one that is meant, or is not ready.
 *
 * The commands run as those of a file do, so nothing expires, and are logged as they came. Before COMMIT any
 * error, and the loss of the connection, deletes what was imported.
 *
 * A transaction is logged as one, because a replica or a file may be left with only the start of our log. It
 * comes between `SELECT 0 MULTI` and `SELECT 0 EXEC`: earlier releases refuse MULTI, and skip any SELECT.
 * They would take every key for one of database 0, so `DATABASES`, which they refuse too, precedes the
 * others.
 */

import { slotOfKey } from '../../../shared/bytes/key-slot.ts'
import { withView } from '../../../shared/bytes/view.ts'
import { Client, clientState, type Queued } from '../../../shared/client/client.ts'
import { NullTransport } from '../../../shared/client/null-transport.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import { Args } from '../../../shared/resp/args.ts'
import { BAD, REQUEST } from '../../../shared/resp/request-parser.ts'
import { arityError } from '../../engine/admission/unknown-command.ts'
import { pushCopy } from '../../engine/queued-copy.ts'
import { slotOfRequest } from '../../engine/request-slot.ts'
import { LOGGED_BULK_MAX } from '../../log/command-log.ts'
import { unwrapOptional } from '../../log/optional-commands.ts'
import { DOES_NOT_FIT, isLackOfRoom, NoRoom } from '../../memory/reserve.ts'
import type { ClusterNode } from '../cluster-node.ts'
import { SlotAcceptance } from './acceptance.ts'
import { applyNote, NOTED_KEY } from './apply-note.ts'
import type { MigrationParts } from './job.ts'
import { writeMarker } from './marker.ts'

const CHUNK_COMMANDS = ['restore-chunk', 'restore-finish']
const LATER_COMMANDS = ['spexpireat', 'bless|set']

export class SlotImport extends SlotAcceptance {
  /** The source's connection. */
  readonly client: Client
  /** Runs the commands. */
  private readonly applier: Client
  /** The commands of a transaction whose end has not arrived. */
  private queue: Queued[] | null = null
  /** The database of each of them, and that which the stream has selected. */
  private readonly queuedIn: number[] = []
  private db = 0

  constructor(
    parts: MigrationParts,
    client: Client,
    sourceId: string,
    name: string,
    slots: readonly number[],
  ) {
    super(parts, name, slots, sourceId, parts.cluster.topology.myself.id)
    this.client = client
    this.applier = new Client(0, new NullTransport(), '', '', false, this.createdAt)
    this.applier.set(clientState.master)
    this.applier.parser.maxBulk = LOGGED_BULK_MAX
    for (const slot of slots) parts.engine.server.keyspace.slots.setHidden(slot, true)
    writeMarker(parts.engine.server.metadata, { slots, commit: null })
    this.enter('receiving')
  }

  /** Whether our log may have chunks, and the source's user may send them. */
  get takesChunks(): boolean {
    const { chunkList, chunkRefusal, engine, gates } = this.parts
    const list = chunkList(this.slots[0]!, this.name)
    const isAllowed = (args: Args): boolean => {
      const entry = engine.find(args)
      return entry !== null && gates.checks.permission(this.client, entry, args) === null
    }
    const requests = [Args.of('RESTORE-CHUNK', list, '0', ''), Args.of('RESTORE-FINISH', list, list)]
    return chunkRefusal() === null && requests.every(isAllowed)
  }

  /** DATA, as the running command of `client`. Like the other steps it ends the job if it fails. */
  take(bytes: Uint8Array): void {
    const { client } = this
    const { engine, gates } = this.parts
    const { ctx, server } = engine
    this.heard()
    if (!this.checkData()) return
    const refusal =
      gates.checks.memory(client, client.lastCommand!, client.parser.args, flagBit.denyoom) ??
      gates.writesRefused()
    if (refusal !== null) return this.end('failed', refusal)
    const { reply, keyspace } = server
    const { errors, muted } = reply
    if (!muted) reply.mute()
    keyspace.state.loading = true
    let error: string | null
    try {
      error = this.applyAll(withView(bytes))
    } finally {
      keyspace.state.loading = false
      if (!muted) reply.unmute()
      reply.errors = errors
      ctx.client = client
      ctx.dirty = 0
      ctx.logged = null
    }
    client.logged = server.replicationLog.end
    gates.changed()
    if (error !== null) this.end('failed', error)
  }

  private applyAll(bytes: Uint8Array): string | null {
    const { parser } = this.applier
    try {
      parser.feed(bytes, bytes.length)
    } catch (error) {
      if (isLackOfRoom(error)) return DOES_NOT_FIT
      throw error
    }
    let found = parser.next()
    for (; found === REQUEST; found = parser.next()) {
      const error = parser.args.argc === 0 ? null : this.receive(parser.args)
      if (error !== null) return error
    }
    parser.retain()
    return found === BAD ? parser.error : null
  }

  private receive(logged: Args): string | null {
    const args = unwrapOptional(logged)
    if (args.is(0, 'DATABASES')) return null
    if (args.is(0, 'SELECT')) return this.select(args)
    const entry = this.parts.engine.find(args)
    if (entry === null) return `Unknown command '${args.text(0, 64)}'`
    if (this.queue === null) return this.apply(entry, args, logged, this.db)
    try {
      pushCopy(this.queue, entry, logged)
      this.queuedIn.push(this.db)
      return null
    } catch (error) {
      if (isLackOfRoom(error)) return DOES_NOT_FIT
      throw error
    }
  }

  private select(args: Args): string | null {
    if (args.argc > NOTED_KEY) this.takeNote(args)
    if (args.argc === 3 && args.is(2, 'MULTI')) this.queue ??= []
    if (args.argc !== 2) return args.argc === 3 && args.is(2, 'EXEC') ? this.applyQueue() : null
    this.db = args.integer(1)
    const exists = this.parts.engine.server.keyspace.databases[this.db] !== undefined
    return exists
      ? null
      : `Database ${args.text(1, 20)} is beyond those that its directive 'databases' allows`
  }

  private takeNote(args: Args): void {
    const { keyspace } = this.parts.engine.server
    const db = keyspace.databases[this.db]
    const slot = slotOfKey(this.db, args.buf, args.off[NOTED_KEY]!, args.len[NOTED_KEY]!)
    if (db === undefined || !this.has(slot)) return
    keyspace.slots.expected = slot
    applyNote(db, keyspace.values, args)
  }

  private applyQueue(): string | null {
    const { propagation } = this.parts.engine
    const queue = this.queue ?? []
    const databases = this.queuedIn.splice(0)
    this.queue = null
    propagation.begin()
    try {
      for (const [i, { entry, args }] of queue.entries()) {
        const error = this.apply(entry, unwrapOptional(args), args, databases[i]!)
        if (error !== null) return error
      }
      return null
    } finally {
      propagation.commit()
    }
  }

  private apply(entry: CommandEntry, args: Args, logged: Args, db: number): string | null {
    const { engine, gates } = this.parts
    const { reply, keyspace } = engine.server
    this.applier.db = db
    const refusal = arityError(entry, args) ?? gates.checks.permission(this.client, entry, args)
    if (refusal !== null) return refusal
    const unknown = CHUNK_COMMANDS.includes(entry.name) ? this.parts.chunkRefusal() : null
    const lacked = LATER_COMMANDS.includes(entry.name) ? this.parts.laterRefusal(entry.name) : unknown
    if (lacked !== null) return lacked
    const slot = (entry.flags & flagBit.write) === 0 ? -1 : slotOfRequest(entry, args, db)
    if (slot < 0 || !this.has(slot)) return `'${entry.name}' is no write to the slots that are imported`
    keyspace.slots.expected = slot
    const before = reply.errors
    try {
      engine.apply(this.applier, entry, args)
    } catch (error) {
      if (!(error instanceof NoRoom)) throw error
      if (keyspace.detached.held) keyspace.detached.discard()
      return `'${entry.name}' has failed: ${error.message}`
    }
    if (reply.errors !== before) return `'${entry.name}' has failed: ${reply.lastError}`
    engine.server.confirmation.commit.changes?.add(entry, args)
    engine.propagation.write(db, logged)
    return null
  }

  /** COMMIT, on the connection that has brought the keys. */
  accept(source: ClusterNode, version: bigint | null): void {
    const { cluster, engine } = this.parts
    const { slots, name } = this
    const { shardId: shard } = cluster.topology.myself
    this.review()
    if (this.applier.parser.heldBytes() > 0) this.end('failed', 'The stream ends inside a command')
    else if (this.queue !== null) this.end('failed', 'The stream ends inside a transaction')
    if (this.isOver) return
    const ends = { shard, peerId: source.id, peerShard: source.shardId }
    writeMarker(engine.server.metadata, { slots, commit: { state: 'taken', name, version, ...ends } })
    this.commit({ slots, source: source.shardId, target: shard, version }, 'claiming')
  }

  /** Whether it still takes data. */
  get isOpen(): boolean {
    return !this.isOver && !this.isCommitted
  }

  protected override release(): boolean {
    this.queue = null
    return super.release()
  }

  protected override pass(): void {
    const { clients, settings } = this.parts.engine.server
    if (!this.isOpen) return
    if (!clients.byId.has(this.client.id)) this.end('failed', 'Lost the source')
    else if (this.silentMs > settings.replTimeoutSeconds * 1000) {
      this.end('failed', 'The source has sent nothing within repl-timeout')
    }
  }
}
