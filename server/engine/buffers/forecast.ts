/**
 * How much output a request may cause, before it has run. That is the most that its command has lately
 * caused; but a command whose replies have only shown its keys causes no more than these keys hold.
 */
import type { Client } from '../../../shared/client/client.ts'
import type { CommandEntry } from '../../../shared/command/entry.ts'
import { FoundKeys } from '../../../shared/command/found-keys.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Keyspace } from '../../keyspace/keyspace.ts'

/** A request with no more output waits only for its own client. */
export const SMALL_BYTES = 4096
/** By so much RESP may exceed the packed form of a value. */
const EXPANSION = 4

export class Forecast {
  /** The most bytes of each command that has made more than it was sent; and those beyond its keys. */
  private readonly seen = new Map<CommandEntry, { most: number; unexplained: number }>()
  private readonly found = new FoundKeys()
  private readonly keyspace: Keyspace
  /** The size of the keys of the last request that `of` was asked about, if it has looked. */
  private keyBytes = 0

  constructor(keyspace: Keyspace) {
    this.keyspace = keyspace
  }

  /** In bytes; 0 if to run the request frees more memory than it takes. */
  of(client: Client, entry: CommandEntry, args: Args): number {
    const seen = this.seen.get(entry)
    this.keyBytes = Number.POSITIVE_INFINITY
    if (seen === undefined || seen.most <= SMALL_BYTES) return seen?.most ?? 0
    this.keyBytes = 1 + this.sizeOfKeys(client, entry, args)
    for (const each of client.queue ?? []) this.keyBytes += this.sizeOfKeys(client, each.entry, each.args)
    return Math.max(seen.unexplained, Math.min(seen.most, this.keyBytes))
  }

  /** That request has caused so many bytes. */
  learn(entry: CommandEntry, args: Args, bytes: number): void {
    if (bytes <= Math.min(args.extent(), SMALL_BYTES)) return
    const seen = this.seen.getOrInsert(entry, { most: 0, unexplained: 0 })
    seen.most = Math.max(seen.most, bytes)
    if (bytes > SMALL_BYTES + EXPANSION * this.keyBytes) seen.unexplained = bytes
  }

  forget(): void {
    this.seen.clear()
  }

  private sizeOfKeys({ db }: Client, entry: CommandEntry, args: Args): number {
    const { found } = this
    const { databases, others, records } = this.keyspace
    let bytes = 0
    entry.keys.find(args, found)
    for (let n = 0; n < found.count; n++) {
      const i = found.at[n]!
      const ref = databases[db]!.table.peek(args.buf, args.off[i]!, args.len[i]!)
      if (ref !== 0) bytes += records.footprint(ref, others)
    }
    return bytes
  }
}
