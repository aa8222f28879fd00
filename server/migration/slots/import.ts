/**
 * The target's end of an atomic slot migration. The source is a client, which sends CLUSTER SYNCSLOTS with:
 *
 *   BEGIN source name ranges   The slots, which must be empty here, are hidden from clients.
 *   DATA bytes                 A piece of a stream of commands; it may end anywhere.
 *   PREPARE                    This node takes the highest config epoch, and tells the cluster.
 *   COMMIT epoch               It claims the slots, if that is still its epoch; else TRYAGAIN.
 *
 * The commands run as those of a file do, so nothing expires, and are logged as they came. Any error, and the
 * loss of the connection, deletes what was imported. The source knows the epoch of the claim beforehand, so
 * it can outbid a claim that it does not hear of, however late COMMIT is.
 */
import { withView } from '../../../shared/bytes/view.ts'
import { Client, clientState } from '../../../shared/client/client.ts'
import { NullTransport } from '../../../shared/client/null-transport.ts'
import { flagBit } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { BAD, REQUEST } from '../../../shared/resp/request-parser.ts'
import { slotOfRequest } from '../../cluster/routing/request-keys.ts'
import { arityError } from '../../engine/admission/unknown-command.ts'
import { LOGGED_BULK_MAX } from '../../log/command-log.ts'
import { unwrapOptional } from '../../log/optional-commands.ts'
import { Job, type MigrationParts } from './job.ts'
import { writeMarker } from './marker.ts'

export class SlotImport extends Job {
  readonly operation = 'IMPORT'
  /** The source's connection. */
  readonly client: Client
  /** Runs the commands. */
  private readonly applier: Client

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
    writeMarker(parts.engine, slots)
    this.enter('receiving')
  }

  /** DATA, as the running command of `client`. Like the other steps it ends the job if it fails. */
  take(bytes: Uint8Array): void {
    const { client } = this
    const { engine, gates } = this.parts
    const { ctx, server } = engine
    this.heard()
    if (!this.checkData()) return
    const refusal = gates.checks.memory(client, client.lastCommand!, flagBit.denyoom) ?? gates.writesRefused()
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
    gates.refresh()
    if (error !== null) this.end('failed', error)
  }

  private applyAll(bytes: Uint8Array): string | null {
    const { parser } = this.applier
    parser.feed(bytes, bytes.length)
    let found = parser.next()
    for (; found === REQUEST; found = parser.next()) {
      const error = parser.args.argc === 0 ? null : this.apply(parser.args)
      if (error !== null) return error
    }
    parser.retain()
    return found === BAD ? parser.error : null
  }

  private apply(logged: Args): string | null {
    const { engine, gates } = this.parts
    const { reply, keyspace } = engine.server
    const args = unwrapOptional(logged)
    if (args.is(0, 'SELECT')) return null
    const entry = engine.find(args)
    if (entry === null) return `Unknown command '${args.text(0, 64)}'`
    const refusal = arityError(entry, args) ?? gates.checks.permission(this.client, entry, args)
    if (refusal !== null) return refusal
    const slot = (entry.flags & flagBit.write) === 0 ? -1 : slotOfRequest(entry, args)
    if (slot < 0 || !this.has(slot)) return `'${entry.name}' is no write to the slots that are imported`
    keyspace.slots.expected = slot
    const before = reply.errors
    engine.apply(this.applier, entry, args)
    if (reply.errors !== before) return `'${entry.name}' has failed: ${reply.lastError}`
    engine.propagation.write(0, logged)
    return null
  }

  /** The requests for the slots wait, and the marker stays, until nodes.conf says that they are ours. */
  commit(): void {
    const { cluster, engine, gates } = this.parts
    const { server } = engine
    this.review()
    if (this.applier.parser.heldBytes() > 0) this.end('failed', 'The stream ends inside a command')
    if (this.isOver) return
    this.enter('claiming')
    server.migratingKeys.pause(this.slots, true)
    gates.refresh()
    cluster.claimSlots(this.slots)
    const saved = (): void => {
      const isOurs = cluster.topology.isOfOurShard(this.slots[0]!)
      if (isOurs) this.end('success')
      else this.end('failed', 'Another node has a newer claim on the slots')
    }
    if (cluster.isUnsaved) cluster.whenSaved(() => server.outsideScript(saved))
    else saved()
  }

  /** Whether the slots are not ours yet. */
  get isOpen(): boolean {
    return !this.isOver && this.state !== 'claiming'
  }

  override review(): void {
    if (this.isOpen) super.review()
  }

  protected pass(): void {
    const { clients, settings } = this.parts.engine.server
    if (!this.isOpen) return
    if (!clients.byId.has(this.client.id)) this.end('failed', 'Lost the source')
    else if (this.silentMs > settings.replTimeoutSeconds * 1000) {
      this.end('failed', 'The source has sent nothing within repl-timeout')
    }
  }

  protected release(): boolean {
    const { engine, gates } = this.parts
    engine.server.migratingKeys.pause(this.slots, false)
    gates.refresh()
    return true
  }
}
