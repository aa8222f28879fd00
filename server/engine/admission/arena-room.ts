/**
 * Whether a crowded arena has room for a write, by a generous estimate from its arguments and the values that
 * they name. A command that builds more than that also calls `Arena.demand`.
 */
import { type Client, clientState, type Queued } from '../../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import { FoundKeys } from '../../../shared/command/found-keys.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Keyspace } from '../../keyspace/keyspace.ts'
import { granuleBytes } from '../../memory/reference.ts'
import { ARENA_FULL, leaves, NoRoom } from '../../memory/reserve.ts'
import { PAGE_BYTES, SEGMENT_BYTES } from '../../memory/size-classes.ts'
import { type } from '../../values/type-numbers.ts'

/** What an element takes besides its bytes. */
const ELEMENT_BYTES = 128
/** What a byte of a packed value can take in the large form. */
const UNPACKED_GRANULES = 2
/** These allocate nothing, and are the way out. */
const DELETES = new Set(['del', 'unlink', 'flushdb', 'flushall'])
const found = new FoundKeys()

/** Bytes of addresses; how many of them must be whole segments; how many are needed only for a moment. */
type Need = { bytes: number; whole: number; passing: number }

/** What a request may take; for EXEC, its whole transaction. */
export function needOf(keyspace: Keyspace, client: Client, entry: CommandEntry, args: Args): Need {
  const need = { bytes: 0, whole: 0, passing: 0 }
  const requests = entry.name === 'exec' ? (client.queue ?? []) : [{ entry, args }]
  for (const request of requests) {
    if (!allocates(request.entry)) continue
    addArguments(need, request, keyspace)
    if (request.entry.definition.group !== 'generic') addValues(need, request, keyspace, client.db)
  }
  need.bytes += need.passing
  return need
}

/** @throws NoRoom if a command that is about to run might exhaust the arena */
export function demandRoom(keyspace: Keyspace, client: Client, entry: CommandEntry, args: Args): void {
  if (!allocates(entry)) return
  const { bytes, whole } = needOf(keyspace, client, entry, args)
  const own = (entry.flags & flagBit.denyoom) === 0 ? leaves.change : leaves.begun
  const share = client.has(clientState.master) ? leaves.accepted : own
  if (!keyspace.arena.grants(share, bytes, whole)) throw new NoRoom(ARENA_FULL)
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

/**
 * A write may copy one element of a large value, or give a packed value its large form. Both free the old, so
 * they do not add up. A paged value also grows by a block at a time.
 */
function addValues(need: Need, { entry, args }: Queued, keyspace: Keyspace, db: number): void {
  const { arena, databases, others, records } = keyspace
  let seen: Set<number> | undefined
  entry.keys.find(args, found)
  for (let n = 0; n < found.count; n++) {
    const i = found.at[n]!
    const ref = databases[db]!.table.peek(args.buf, args.off[i]!, args.len[i]!)
    if (ref === 0 || records.type(ref) === type.string || seen?.has(ref)) continue
    const bytes = records.footprint(ref, others)
    const isLarge = records.isLarge(ref)
    need.passing = Math.max(
      need.passing,
      isLarge ? Math.min(bytes, arena.roomForLargest()) : UNPACKED_GRANULES * granuleBytes() * bytes,
    )
    if (!isLarge || (records.type(ref) !== type.module && records.type(ref) !== type.array)) continue
    seen = (seen ?? new Set<number>()).add(ref)
    need.bytes += Math.min(bytes, SEGMENT_BYTES)
  }
}
