/**
 * Decides which copy counts if both ends of a slot that moves key by key have the same key, in shards with a
 * sync set (docs/internals/slots.md). After a failed MIGRATE it is the source's. But an accepted loss can
 * undo a MIGRATE at the source, and then it is the target's.
 *
 * So both ends note in their metadata which keys clients write while the slot is open. A note has the node's
 * role and the generation of its sync set, which an accepted loss raises:
 *
 *   <slot>           The source has opened the slot, or the target has got a key of it.
 *   <slot> <digest>  A client has written or deleted the key with that digest.
 */
import { keySlot } from '../../../shared/bytes/key-slot.ts'
import { sha1Into } from '../../../shared/bytes/sha1.ts'
import type { KeyCopies } from '../../engine/router.ts'
import type { Server } from '../../engine/server.ts'
import type { SyncSetFacts } from '../core/state.ts'
import type { Topology } from '../topology.ts'

const KIND = 'open-slot'

type Role = 'source' | 'target'

export class OpenSlots implements KeyCopies {
  /** Both are set with the node's cluster. */
  syncSet: Pick<SyncSetFacts, 'generation' | 'governs'> = { generation: 0, governs: false }
  mayLog: () => boolean = () => false
  /** The running change of a key is a part of its move. */
  private isMoving = false
  /** The version of the topology in which all notes are of open slots. */
  private prunedAt = -1
  private readonly server: Server
  private readonly topology: Topology

  constructor(server: Server, topology: Topology) {
    this.server = server
    this.topology = topology
    topology.onChange.push(() => {
      const isAnyOpen = topology.migrating.size + topology.importing.size > 0
      server.keyspace.state.events.setWriteWatch(isAnyOpen ? this.written : null)
    })
  }

  private noteOf(role: Role): string {
    return `${role} ${this.syncSet.generation}`
  }

  private has(name: string, role: Role): boolean {
    return this.server.metadata.get(KIND, name) === this.noteOf(role)
  }

  /** If the metadata has no room for it, the source's copy counts. */
  private note(name: string, role: Role): void {
    if (this.syncSet.governs && !this.has(name, role)) this.server.metadata.set(KIND, name, this.noteOf(role))
  }

  private readonly written = (buf: Uint8Array, off: number, len: number): void => {
    const { server, topology } = this
    const { isReplica, loading } = server.keyspace.state
    const slot = keySlot(buf, off, len)
    if (isReplica || loading || !topology.isOpen(slot)) return
    const role = topology.migrating.has(slot) ? 'source' : 'target'
    if (role === 'target') this.note(String(slot), role)
    if (!this.isMoving) this.note(nameOf(buf.subarray(off, off + len)), role)
  }

  // At the target -------------------------------------------------------------------------------------------

  /** The slots that it imports, and of which it has got keys. */
  get arriving(): number[] {
    const slots = [...this.topology.importing.keys()].filter(slot => this.has(String(slot), 'target'))
    return slots.sort((a, b) => a - b)
  }

  hasNewer(key: Uint8Array): boolean {
    return this.topology.importing.has(keySlot(key, 0, key.length)) && this.has(nameOf(key), 'target')
  }

  move(key: Uint8Array, change: () => void): void {
    const { metadata } = this.server
    this.isMoving = true
    try {
      change()
    } finally {
      this.isMoving = false
    }
    // A key that has been sent back may come again with later writes.
    if (metadata.count(KIND) > 0) metadata.delete(KIND, nameOf(key))
  }

  // At the source -------------------------------------------------------------------------------------------

  /** Whether we have accepted a loss since keys of this slot of ours may have begun to leave. */
  isInDoubt(slot: number): boolean {
    const { arrivingElsewhere, migrating } = this.topology
    const isLeaving = migrating.has(slot) || arrivingElsewhere.has(slot)
    return isLeaving && this.syncSet.generation > 1 && !this.has(String(slot), 'source')
  }

  mayBeOlder(key: Uint8Array): boolean {
    if (!this.isInDoubt(keySlot(key, 0, key.length))) return false
    return !this.server.metadata.get(KIND, nameOf(key))?.startsWith('source')
  }

  setSlot(slot: number, change: () => void): void {
    this.prune()
    const wasInDoubt = this.isInDoubt(slot)
    change()
    if (!wasInDoubt && this.isInDoubt(slot) && this.mayLog()) this.note(String(slot), 'source')
  }

  /** Deletes the notes of the slots whose move is over. */
  prune(): void {
    const { server, topology } = this
    if (server.metadata.count(KIND) === 0 || this.prunedAt === topology.version || !this.mayLog()) return
    this.prunedAt = topology.version
    for (const [name] of server.metadata.entries(KIND)) {
      const slot = Number.parseInt(name, 10)
      if (topology.isOpen(slot) || topology.arrivingElsewhere.has(slot)) continue
      // A target that has closed the slot with keys in it will open it again.
      if (!topology.isOfOurShard(slot) && server.keyspace.keysInSlot(slot) > 0) this.prunedAt = -1
      else server.metadata.delete(KIND, name)
    }
  }
}

function nameOf(key: Uint8Array): string {
  const digest = Buffer.alloc(20)
  sha1Into(digest, 0, key)
  return `${keySlot(key, 0, key.length)} ${digest.toString('hex')}`
}
