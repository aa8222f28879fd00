/**
 * Whether a crowded arena has room for a write, by a generous estimate from its arguments. A command that can
 * take much more than it is sent also calls `Arena.demand`.
 */
import { type Client, clientState, type Queued } from '../../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import { FoundKeys } from '../../../shared/command/found-keys.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Keyspace } from '../../keyspace/keyspace.ts'
import { ARENA_FULL, leaves, NoRoom } from '../../memory/reserve.ts'
import { PAGE_BYTES, SEGMENT_BYTES } from '../../memory/size-classes.ts'
import { type } from '../../values/type-numbers.ts'

/** What an element takes besides its bytes. */
const ELEMENT_BYTES = 128
/** These allocate nothing, and are the way out. */
const DELETES = new Set(['del', 'unlink', 'flushdb', 'flushall'])
const found = new FoundKeys()

/** Bytes of addresses, and how many of them must be whole segments. */
type Need = { bytes: number; whole: number }

/** What a request may take; for EXEC, its whole transaction. */
export function needOf(keyspace: Keyspace, client: Client, entry: CommandEntry, args: Args): Need {
  const need = { bytes: 0, whole: 0 }
  const requests = entry.name === 'exec' ? (client.queue ?? []) : [{ entry, args }]
  for (const request of requests) {
    if (!allocates(request.entry)) continue
    addArguments(need, request, keyspace)
    if (request.entry.definition.group !== 'generic') addPagedValues(need, request, keyspace, client.db)
  }
  return need
}

/** @throws NoRoom if a command that is about to run might exhaust the arena */
export function demandRoom(keyspace: Keyspace, client: Client, entry: CommandEntry, args: Args): void {
  if (!allocates(entry)) return
  const { bytes, whole } = needOf(keyspace, client, entry, args)
  const own = (entry.flags & flagBit.denyoom) === 0 ? leaves.change : leaves.begun
  const share = client.has(clientState.master) ? leaves.accepted : own
  if (!keyspace.arena.fits(share, bytes, whole)) throw new NoRoom(ARENA_FULL)
}

function allocates({ flags, name }: CommandEntry): boolean {
  return (flags & flagBit.write) !== 0 && !DELETES.has(name)
}

function addArguments(need: Need, { entry, args }: Queued, { arena }: Keyspace): void {
  // A document is cut into pages. Any other argument is one block.
  const isCut = entry.definition.group === 'json'
  for (let i = 1; i < args.argc; i++) {
    const bytes = 2 * args.len[i]! + ELEMENT_BYTES
    if (isCut || args.len[i]! <= PAGE_BYTES) need.bytes += bytes
    else {
      need.bytes += arena.roomFor(bytes)
      need.whole += arena.roomFor(bytes)
    }
  }
}

/** A paged value grows by a block at a time; while a snapshot reads it, any of its blocks may be copied. */
function addPagedValues(need: Need, { entry, args }: Queued, keyspace: Keyspace, db: number): void {
  const { arena, databases, others, records } = keyspace
  let seen: Set<number> | undefined
  entry.keys.find(args, found)
  for (let n = 0; n < found.count; n++) {
    const i = found.at[n]!
    const ref = databases[db]!.table.peek(args.buf, args.off[i]!, args.len[i]!)
    if (ref === 0 || !records.isLarge(ref) || seen?.has(ref)) continue
    if (records.type(ref) !== type.module && records.type(ref) !== type.array) continue
    seen = (seen ?? new Set<number>()).add(ref)
    const bytes = records.footprint(ref, others)
    need.bytes += arena.walks.has(records.root(ref)) ? bytes : Math.min(bytes, SEGMENT_BYTES)
  }
}
