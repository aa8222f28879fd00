/**
 * Keys that MIGRATE is moving to another server. A write that names one, in any database, waits until the
 * move has succeeded or failed, and so does a write that names no key (FLUSHALL, SWAPDB): for writers the
 * move is atomic, although the server keeps serving. Reads see the key until it has left. A script can write
 * keys that it does not name, so it waits too, unless one of the _RO commands runs it or, in a cluster, its
 * keys are in another slot.
 *
 * While slots are handed over to another node, all requests for them wait, reads too. Neither their keys nor
 * those of MIGRATE expire or are evicted here meanwhile: the target has them too, and would report it again.
 */

import { keySlot, slotOfKey } from '../../shared/bytes/key-slot.ts'
import { latin1 } from '../../shared/bytes/text.ts'
import type { Client } from '../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../shared/command/entry.ts'
import { FoundKeys } from '../../shared/command/found-keys.ts'
import type { Args } from '../../shared/resp/args.ts'
import { requestsOfExec } from './exec-requests.ts'
import { declaredSlot, NO_SLOT, slotOfRequest } from './request-slot.ts'

const found = new FoundKeys()

export class MigratingKeys {
  /** As latin1 texts, with their slots. */
  private readonly keys = new Map<string, number>()
  private readonly inCluster: boolean
  readonly pausedSlots = new Set<number>()
  /** Called when `size` may have become 0, or have left it; set by the gates. */
  changed: () => void = () => {}

  constructor(inCluster: boolean) {
    this.inCluster = inCluster
  }

  get size(): number {
    return this.keys.size + this.pausedSlots.size
  }

  pause(slots: readonly number[], on: boolean): void {
    for (const slot of slots) this.pausedSlots[on ? 'add' : 'delete'](slot)
    this.changed()
  }

  add(key: Uint8Array): void {
    this.keys.set(latin1(key, 0, key.length), keySlot(key, 0, key.length))
    if (this.keys.size === 1) this.changed()
  }

  has(key: string): boolean {
    return this.keys.has(key)
  }

  holds(db: number, buf: Uint8Array, off: number, len: number): boolean {
    return this.pausedSlots.has(slotOfKey(db, buf, off, len)) || this.keys.has(latin1(buf, off, len))
  }

  drop(key: Uint8Array): void {
    this.keys.delete(latin1(key, 0, key.length))
    if (this.keys.size === 0) this.changed()
  }

  /** Whether the request, or one in the queue of an EXEC, has to wait. */
  blocks(client: Client, entry: CommandEntry, args: Args): boolean {
    if (entry.name !== 'exec') return this.names(entry, args, client.db)
    return requestsOfExec(client.queue ?? [], args).some(each => this.names(each.entry, each.args, client.db))
  }

  private names(entry: CommandEntry, args: Args, db: number): boolean {
    const { definition, flags, keys } = entry
    if (this.pausedSlots.size > 0 && this.pausedSlots.has(slotOfRequest(entry, args, db))) return true
    if (definition.group === 'scripting' && (flags & flagBit.may_replicate) !== 0) {
      const slot = this.inCluster && keys.any && db === 0 ? declaredSlot(args) : NO_SLOT
      if (db !== 0 && this.keys.size === 0) return false
      return slot === NO_SLOT || this.keys.values().some(moving => moving === slot)
    }
    if ((flags & flagBit.write) === 0) return false
    keys.find(args, found)
    for (let i = 0; i < found.count; i++) if (this.keys.has(args.text(found.at[i]!))) return true
    return found.count === 0
  }
}
