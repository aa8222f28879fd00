/** The room that a tool has for the data that it loads. */
import { sizeOfflineArenas } from '../../../server/io/offline-arena.ts'
import { DOES_NOT_FIT, TOOL_ADVICE } from '../../../server/memory/reserve.ts'
import { Mistake } from '../errors/mistake.ts'

/** See `sizeOfflineArenas`. */
export function sizeArenas(bytes = 0): void {
  const error = sizeOfflineArenas(bytes)
  if (error !== null) throw new Mistake(error)
}

/** @throws Mistake if a load has failed for lack of room */
export function explainLackOfRoom({ message }: Error): void {
  if (message.startsWith(DOES_NOT_FIT)) throw new Mistake(`The data does not fit. ${TOOL_ADVICE}`)
}
