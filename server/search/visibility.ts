/** Which documents a client may learn of: those whose keys its user may read, outside hidden slots. */
import { keySlot } from '../../shared/bytes/key-slot.ts'
import { latin1Bytes } from '../../shared/bytes/text.ts'
import { clientState } from '../../shared/client/client.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { ServerContext } from '../engine/context.ts'
import type { Keyspace } from '../keyspace/keyspace.ts'

export type KeyTest = (key: Uint8Array) => boolean

export class Visibility {
  private readonly keyspace: Keyspace
  /** Null: every key. */
  private readonly allows: KeyTest | null

  constructor(keyspace: Keyspace, allows: KeyTest | null) {
    this.keyspace = keyspace
    this.allows = allows
  }

  get isRestricted(): boolean {
    return this.allows !== null
  }

  /** Whether `includes` is true for every key, until the next pause. */
  get includesAll(): boolean {
    return this.allows === null && !this.hasHiddenSlots
  }

  includes(key: string): boolean {
    if (this.includesAll) return true
    const bytes = latin1Bytes(key)
    if (this.hasHiddenSlots && this.keyspace.slots.hidden.has(keySlot(bytes, 0, bytes.length))) return false
    return this.allows?.(bytes) ?? true
  }

  private get hasHiddenSlots(): boolean {
    return this.keyspace.state.bySlot && this.keyspace.slots.hidden.size > 0
  }
}

/** The keys of database 0 that the running request may read or write; null for all. */
export function allowedKeys(
  { client, server }: ServerContext,
  args: Args,
  to: 'read' | 'write',
): KeyTest | null {
  if (!client.has(clientState.limited)) return null
  return server.host.users.get(client.user)?.allowedKeys(client.lastCommand!, args, 0, to) ?? null
}
