/**
 * Keys that MIGRATE is moving to another server. A write that names one, in any database, waits until the
 * move has succeeded or failed, and so does a write that names no key (FLUSHALL, SWAPDB): for writers the
 * move is atomic, although the server keeps serving. Reads see the key until it has left. A script can write
 * keys that it does not name, so it waits too, unless one of the _RO commands runs it.
 */
import { latin1 } from '../../shared/bytes/text.ts'
import type { Client } from '../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../shared/command/entry.ts'
import { FoundKeys } from '../../shared/command/found-keys.ts'
import type { Args } from '../../shared/resp/args.ts'

const found = new FoundKeys()

export class MigratingKeys {
  /** As latin1 texts. */
  private readonly keys: Set<string>

  constructor() {
    this.keys = new Set()
  }

  get size(): number {
    return this.keys.size
  }

  add(key: Uint8Array): void {
    this.keys.add(latin1(key, 0, key.length))
  }

  drop(key: Uint8Array): void {
    this.keys.delete(latin1(key, 0, key.length))
  }

  /** Whether the request, or one in the queue of an EXEC, has to wait. */
  blocks(client: Client, entry: CommandEntry, args: Args): boolean {
    if (entry.name !== 'exec') return this.names(entry, args)
    return client.queue?.some(queued => this.names(queued.entry, queued.args)) ?? false
  }

  private names({ definition, flags, keys }: CommandEntry, args: Args): boolean {
    if (definition.group === 'scripting' && (flags & flagBit.may_replicate) !== 0) return true
    if ((flags & flagBit.write) === 0) return false
    keys.find(args, found)
    for (let i = 0; i < found.count; i++) if (this.keys.has(args.text(found.at[i]!))) return true
    return found.count === 0
  }
}
