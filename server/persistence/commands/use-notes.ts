/**
 * When keys and consumers were used, which no command can set. A slot migration sends these notes among the
 * commands of its snapshot. They begin with SELECT, which the targets of earlier releases skip:
 *
 *   SELECT 0 USED key idle freq                    Seconds and the LFU counter; -1 if it is not kept.
 *   SELECT 0 SEEN key group consumer seen active   Milliseconds since 1970; -1 for never.
 *
 * The target does not log them, because each server keeps these times for itself.
 */
import type { EntryHead } from '../../rdb/write/image.ts'
import type { CommandWriter } from './command-writer.ts'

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
