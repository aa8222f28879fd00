/**
 * Decides which copy counts if both ends of a slot that moves key by key have the same key, in shards with a
 * sync set (docs/internals/slots.md). After a failed MIGRATE it is the source's. But an accepted loss can
 * undo a MIGRATE at the source, and then it is the target's.
 *
 * So both ends note in their metadata which keys clients write while the slot is open. A note has the node's
 * role and the generation of its sync set, which an accepted loss raises:
 *
 *   <slot>           The target has got a key of it. At the source this note is a `SourceState` instead.
 *   <slot> <digest>  A client has written or deleted the key with that digest. The number of a database
 *                    other than 0 follows.
 *
 * A key that a client deletes at the source may have a copy at the target, from a MIGRATE that has failed. So
 * the source keeps a *tombstone*: it goes on answering for that key and lists it, and MIGRATE sends it as a
 * deletion. With or without a sync set, the source has this note for each key that clients write, and for
 * each that a MIGRATE has left behind. It stays when the move is called off, since the copy does too:
 *
 *   <slot> <digest> name   The key's name. The note is a tombstone while the key does not exist.
 */
import { slotOfKey } from '../../../shared/bytes/key-slot.ts'
import { sha1Into } from '../../../shared/bytes/sha1.ts'
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import { ENTRY_BYTES_MAX, KIND_BYTES_MAX } from '../../engine/metadata/metadata.ts'
import type { KeyCopies, Yielding } from '../../engine/router.ts'
import type { Server } from '../../engine/server.ts'
import type { SyncSetFacts } from '../core/state.ts'
import type { Topology } from '../topology.ts'

const KIND = 'open-slot'
const NAME = ' name'
/** The notes of one key count for less than this, beside its name. */
const NOTES_BYTES = 400

type Role = 'source' | 'target'

/**
 * - `watched`: each write since the slot was opened has a note.
 * - `doubted`: a loss was accepted after that, and no client has written since.
 * - `unwatched`: clients may have written without notes while a target had copies, so no loss puts the slot
 *   in doubt. It stays so until it leaves the shard.
 */
const SOURCE_STATES = ['watched', 'doubted', 'unwatched'] as const
type SourceState = (typeof SOURCE_STATES)[number]

export class OpenSlots implements KeyCopies {
  /** Both are set with the node's cluster. */
  syncSet: Pick<SyncSetFacts, 'generation' | 'governs'> = { generation: 0, governs: false }
  mayLog: () => boolean = () => false
  /** The running change of a key is a part of its move. */
  private isMoving = false
  /** The version of the topology in which all notes are of open slots. */
  private prunedAt = -1
  /** The slots that we have put in doubt, while they are leaving. Only an open one gets a note of that. */
  private readonly doubted = new Set<number>()
  private readonly server: Server
  private readonly topology: Topology

  constructor(server: Server, topology: Topology) {
    this.server = server
    this.topology = topology
    topology.onChange.push(() => {
      const isAnyOpen = topology.migrating.size + topology.importing.size > 0
      server.keyspace.state.events.setWriteWatch(isAnyOpen ? this.written : null)
      if (this.doubted.size === 0) return
      for (const slot of this.doubted.difference(new Set(this.leaving))) this.doubted.delete(slot)
    })
  }

  private noteOf(role: Role): string {
    return `${role} ${this.syncSet.generation}`
  }

  private has(name: string, role: Role): boolean {
    return this.server.metadata.get(KIND, name) === this.noteOf(role)
  }

  /**
   * Whether a request for these keys can get its notes. Clients may fill only half of the room, so that
   * MIGRATE, which ends the notes, goes on.
   */
  hasRoom(keys: readonly Uint8Array[], isMigrate: boolean): boolean {
    const unnoted = isMigrate ? keys.filter(key => !this.isWrittenHere(0, key)) : keys
    const sizes = unnoted.map(key => NOTES_BYTES + key.length)
    const bytes = sizes.reduce((sum, size) => sum + size, this.server.metadata.bytesWith(KIND, []))
    return bytes <= KIND_BYTES_MAX / (isMigrate ? 1 : 2) && sizes.every(size => size <= ENTRY_BYTES_MAX)
  }

  private note(name: string, role: Role): void {
    if (this.syncSet.governs && !this.has(name, role)) this.server.metadata.set(KIND, name, this.noteOf(role))
  }

  private readonly written = (db: number, buf: Uint8Array, off: number, len: number): void => {
    const { server, topology } = this
    const { isReplica, loading } = server.keyspace.state
    const slot = slotOfKey(db, buf, off, len)
    if (isReplica || loading || !topology.isOpen(slot)) return
    const role = topology.migrating.has(slot) ? 'source' : 'target'
    if (role === 'target') this.note(String(slot), role)
    if (this.isMoving) return
    const name = nameOf(db, buf.subarray(off, off + len))
    this.note(name, role)
    if (role === 'source' && db === 0) this.noteName(name, buf.subarray(off, off + len))
  }

  private noteName(name: string, key: Uint8Array): void {
    const { metadata } = this.server
    if (metadata.get(KIND, name + NAME) === undefined) metadata.set(KIND, name + NAME, latin1(key))
  }

  // At the target -------------------------------------------------------------------------------------------

  /** The slots that it imports, and of which it has got keys. */
  get arriving(): number[] {
    const slots = [...this.topology.importing.keys()].filter(slot => this.has(String(slot), 'target'))
    return slots.sort((a, b) => a - b)
  }

  isClosed(db: number, key: Uint8Array): boolean {
    return !this.topology.importing.has(slotOfKey(db, key))
  }

  wasWritten(db: number, key: Uint8Array): boolean {
    return !this.isClosed(db, key) && this.has(nameOf(db, key), 'target')
  }

  move(db: number, key: Uint8Array, change: () => void): void {
    const { metadata } = this.server
    this.isMoving = true
    try {
      change()
    } finally {
      this.isMoving = false
    }
    // A key that has been sent back may come again with later writes.
    if (metadata.count(KIND) === 0) return
    const name = nameOf(db, key)
    metadata.delete(KIND, name)
    metadata.delete(KIND, name + NAME)
  }

  // At the source -------------------------------------------------------------------------------------------

  isLeaving(db: number, key: Uint8Array): boolean {
    return this.topology.migrating.has(slotOfKey(db, key))
  }

  isWrittenHere(db: number, key: Uint8Array): boolean {
    const { metadata } = this.server
    if (metadata.count(KIND) === 0 || !this.isLeaving(db, key)) return false
    return metadata.get(KIND, nameOf(db, key) + NAME) !== undefined
  }

  leftBehind(db: number, key: Uint8Array): void {
    if (db === 0 && this.isLeaving(db, key) && this.mayLog()) this.noteName(nameOf(db, key), key)
  }

  heldNames(slot: number): string[] {
    if (!this.topology.migrating.has(slot)) return []
    return this.server.metadata
      .entries(KIND)
      .filter(([name]) => name.endsWith(NAME) && name.startsWith(`${slot} `))
      .map(([, key]) => key)
  }

  tombstones(slot: number): Uint8Array[] {
    const { table } = this.server.keyspace.databases[0]!
    return this.heldNames(slot)
      .map(key => latin1Bytes(key))
      .filter(key => table.peek(key) === 0)
  }

  /** Before we serve after an accepted loss: it may have undone the move of any key that was leaving. */
  lossAccepted(): void {
    for (const slot of this.leaving) if (this.stateOf(slot) !== 'unwatched') this.doubted.add(slot)
    this.prunedAt = -1
  }

  isInDoubt(slot: number): boolean {
    return this.doubted.has(slot) || (this.topology.migrating.has(slot) && this.stateOf(slot) === 'doubted')
  }

  yieldsTo(db: number, key: Uint8Array): Yielding {
    if (!this.isInDoubt(slotOfKey(db, key))) return 'nothing'
    return this.server.metadata.get(KIND, nameOf(db, key))?.startsWith('source') ? 'a write' : 'any copy'
  }

  setSlot(slot: number, change: () => void): void {
    const { migrating } = this.topology
    this.prune()
    const isFresh = !migrating.has(slot) && this.stateOf(slot) === undefined
    change()
    if (isFresh && migrating.has(slot) && this.mayLog()) this.setState(slot, 'watched')
    this.prune()
  }

  private get leaving(): number[] {
    const { topology } = this
    const slots = [...topology.migrating.keys(), ...topology.arrivingElsewhere]
    return slots.filter(slot => topology.isOfOurShard(slot))
  }

  private stateOf(slot: number): SourceState | undefined {
    const note = this.server.metadata.get(KIND, String(slot))
    return SOURCE_STATES.find(state => state === note)
  }

  private setState(slot: number, state: SourceState): void {
    if (this.syncSet.governs && this.stateOf(slot) !== state)
      this.server.metadata.set(KIND, String(slot), state)
  }

  // At both ends --------------------------------------------------------------------------------------------

  /** Brings the states of our slots up to date, and deletes the notes of the slots whose move is over. */
  prune(): void {
    const { doubted, server, topology } = this
    if (server.keyspace.state.isReplica) doubted.clear()
    if (this.prunedAt === topology.version || !this.mayLog()) return
    this.prunedAt = this.syncSet.governs ? topology.version : -1
    for (const slot of this.leaving) {
      if (!doubted.has(slot)) this.setState(slot, this.stateOf(slot) ?? 'unwatched')
      else if (topology.migrating.has(slot)) this.setState(slot, 'doubted')
    }
    for (const [name] of server.metadata.entries(KIND)) {
      const slot = Number.parseInt(name, 10)
      if (topology.isOpen(slot) || doubted.has(slot)) continue
      const isOurs = topology.isOfOurShard(slot)
      // The move was called off, and the target may keep its copies for any length of time.
      if (isOurs && name.endsWith(NAME)) continue
      if (isOurs && name === String(slot) && this.stateOf(slot) !== undefined)
        this.setState(slot, 'unwatched')
      // A target that has closed the slot with keys in it will open it again.
      else if (!isOurs && server.keyspace.keysInSlot(slot) > 0) this.prunedAt = -1
      else server.metadata.delete(KIND, name)
    }
  }
}

function nameOf(db: number, key: Uint8Array): string {
  const digest = Buffer.alloc(20)
  sha1Into(digest, 0, key)
  return `${slotOfKey(db, key)} ${digest.toString('hex')}${db === 0 ? '' : ` ${db}`}`
}
