/**
 * Logs why a file cannot be loaded: first what is wrong and where, in our own words, then the lines of
 * redis-server, the last of which tools search for.
 */

import { ROOM_ADVICE } from '../memory/reserve.ts'
import { type RdbError, type RdbFault, redisLines } from '../rdb/rdb-error.ts'
import type { AofError } from './aof/aof-error.ts'

type Warn = { warning(text: string): void }

const SKIP = 'Remove such keys at the source, or set skip-unsupported-keys to yes to load the others.'
/** What to do about sound data that this server cannot store. */
const ADVICE: Partial<Record<RdbFault, string>> = {
  unsupported: SKIP,
  later: 'Remove such keys at the source; they cannot be skipped.',
  room: ROOM_ADVICE,
}

/** For an RDB stream; `what` names it. */
export function reportRdb(log: Warn, what: string, error: RdbError): void {
  reportKept(log, what, error)
  if (error.fault === 'corrupt' || error.fault in ADVICE)
    log.warning('Terminating server after rdb file reading failure.')
}

/** For a stream without which the server can continue. */
export function reportKept(log: Warn, what: string, error: RdbError): void {
  log.warning(`${what} cannot be loaded: ${error.message}`)
  if (error.fault in ADVICE) log.warning(ADVICE[error.fault]!)
  for (const line of redisLines(error)) log.warning(line)
}

/** For a stream from a link; redis-server would end, and this server continues. */
export function reportStream(log: Warn, error: RdbError): void {
  if (error.fault in ADVICE) {
    log.warning(`The data of the master cannot be loaded: ${error.message}`)
    log.warning(ADVICE[error.fault]!)
    return
  }
  if (error.fault === 'version') log.warning(`The data of the master cannot be loaded: ${error.message}`)
  const lines = redisLines(error)
  const last = lines.pop()!
  for (const line of lines) log.warning(line)
  log.warning(isInvalid(error) ? last : `${last}. Failure loading rdb format`)
}

/** Whether Redis reports such an RDB file as an invalid argument, while other errors end its process. */
export function isInvalid({ fault }: RdbError): boolean {
  return fault === 'signature' || fault === 'version'
}

/** For the file `name` of an append only file; `repair` says what to do about damage to its commands. */
export function reportAof(log: Warn, name: string, error: AofError, repair: string | null = null): void {
  const { image, offset, message } = error
  if (image !== null) {
    reportKept(log, `The RDB image in ${name}`, image)
    if (!isInvalid(image)) return
    log.warning(`Error reading the RDB base file ${name}, AOF loading aborted`)
    log.warning(`Unrecoverable error reading the append only file ${name}: Invalid argument`)
    return
  }
  log.warning(`The append only file ${name} cannot be loaded: ${message} at byte offset ${offset}`)
  if (error.isUnsupported) log.warning(SKIP)
  const advice = error.remedy ?? repair
  if (error.isDamage && advice !== null) log.warning(advice)
  log.warning(error.lastWords(name))
}
