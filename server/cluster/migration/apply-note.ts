/** Sets the times of use that the source of a migration has noted (`persistence/commands/use-notes.ts`). */
import type { Args } from '../../../shared/resp/args.ts'
import type { Database } from '../../keyspace/database.ts'
import { type } from '../../values/type-numbers.ts'
import type { Values } from '../../values/values.ts'

/** The argument of a note that is its key. */
export const NOTED_KEY = 3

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
