/** An error in an RDB stream: in our own words, with its position, and in Redis's, which tools search for. */

/**
 * How Redis reports it: the stream is not RDB (`signature`) or has an unknown version; it is truncated; its
 * checksum is wrong; it contains an unknown type, or more databases than the server has; it is valid, but has
 * a key that this server cannot store, or more data than it has room for; it has a type of a later
 * release, whose end cannot be found; anything else.
 */
export type RdbFault =
  | 'signature'
  | 'version'
  | 'short'
  | 'checksum'
  | 'type'
  | 'databases'
  | 'unsupported'
  | 'room'
  | 'later'
  | 'corrupt'

export class RdbError extends Error {
  /** Position in bytes from the start of the stream. */
  readonly offset: number
  readonly fault: RdbFault
  /** Redis's text for the reason. */
  readonly words: string

  constructor(what: string, offset: number, fault: RdbFault = 'corrupt', words = what) {
    super(`${what} at byte offset ${offset}`)
    this.name = 'RdbError'
    this.offset = offset
    this.fault = fault
    this.words = words
  }
}

/** Whether the stream may be sound, and only this release cannot read it. */
export function isBeyondUs({ fault }: RdbError): boolean {
  return fault === 'unsupported' || fault === 'version' || fault === 'later'
}

/** Whether the bytes are wrong, whichever server reads them. */
export function isDamage(error: RdbError): boolean {
  return !isBeyondUs(error) && error.fault !== 'room' && error.fault !== 'databases'
}

/** Redis's text for data in more databases than the server has. */
export function tooManyDatabases(count: number): string {
  return (
    `FATAL: Data file was created with a Redis server configured to handle more than ${count} databases. ` +
    'Exiting'
  )
}

/** The lines that redis-server logs about the error, before its line about the file. */
export function redisLines({ fault, words, offset }: RdbError): string[] {
  const internal = (why: string): string =>
    `Internal error in RDB reading offset ${offset}, function at rdb.c:0 -> ${why}`
  switch (fault) {
    case 'signature':
    case 'version':
    case 'databases':
    case 'unsupported':
    case 'room':
    case 'later':
      return [words]
    case 'short':
      return [
        'Short read or OOM loading DB. Unrecoverable error, aborting now.',
        internal('Unexpected EOF reading RDB file'),
      ]
    case 'checksum':
      return [words, internal('RDB CRC error')]
    case 'type':
    case 'corrupt':
      return [internal(words)]
  }
}
