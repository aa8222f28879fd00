/**
 * When keys and consumers were used, which no command can set. A slot migration sends these notes among the
 * commands of its snapshot. They begin with SELECT, which the targets of earlier releases skip:
 *
 *   SELECT 0 USED key idle freq                    Seconds and the LFU counter; -1 if it is not kept.
 *   SELECT 0 SEEN key group consumer seen active   Milliseconds since 1970; -1 for never.
 *
 * The target does not log them, because each server keeps these times for itself.
 */
import type { Args } from '../../../shared/resp/args.ts'
import type { Database } from '../../keyspace/database.ts'
import type { EntryHead } from '../../rdb/write/image.ts'
import { type } from '../../values/type-numbers.ts'
import type { Values } from '../../values/values.ts'
import type { CommandWriter } from './command-writer.ts'

/** The argument of a note that is its key. */
export const NOTED_KEY = 3

/** Writes a note, which must follow the commands that create what it describes. */
export function writeNote(
  writer: CommandWriter,
  kind: 'USED' | 'SEEN',
  { bytes, keyAt, keyLength }: EntryHead,
  names: readonly Uint8Array[],
  first: number,
  second: number,
): void {
  writer.request(6 + names.length, 'SELECT')
  writer.text('0')
  writer.text(kind)
  writer.bytes(bytes, keyAt, keyLength)
  for (const name of names) writer.bytes(name, 0, name.length)
  writer.integer(first)
  writer.integer(second)
}

/** Applies a SELECT if it is a note of something that exists. */
export function applyNote(db: Database, { streams }: Values, args: Args): void {
  const { argc, buf, off, len } = args
  const [first, second] = [args.integer(argc - 2), args.integer(argc - 1)]
  if (Number.isNaN(first + second) || db.writeAgain(args, NOTED_KEY) === 0) return
  const { records, state } = db
  if (argc === 6 && args.is(2, 'USED')) {
    const clock = state.clockOf(first, second)
    if (clock !== null) records.setClock(records.ref, clock)
  } else if (argc === 8 && args.is(2, 'SEEN') && records.type(records.ref) === type.stream) {
    streams.open(db)
    if (!streams.findGroup(buf, off[4]!, len[4]!)) return
    streams.changing()
    const consumer = streams.findConsumer(buf, off[5]!, len[5]!)
    if (consumer === 0) return
    streams.setSeen(consumer, first)
    streams.setActive(consumer, second)
  }
}
